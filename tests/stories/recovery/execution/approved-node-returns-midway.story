# The node boots again while one guest is being restored and another waits for its turn.
# Nothing new begins, and the waiting guest starts on its own node.
# The restored copy is older than the guest's own disks, so it never runs: the guest gets its file back and starts there.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 60
vm 102 on pve2 disk 70
vm 103 on pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2

at 7m boots pve2
at 10m recovery progress pve2
at 10m recovery close pve2
at 14m recovery progress pve2
until 15m
expect says "alone: pve2 is online"
expect guest 101 runs on pve2
expect guest 102 runs on pve2
expect never journal recovery-execution kind=begun after "boots pve2"
