# Guest 101 runs on pve2, one of three nodes.
# A guest is skipped while its start is held back, and its node returns during a pause.
# The plan says that the guest gets its file back and is not started.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 60
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 7m ask pause drill
at 13m recovery skip 101
at 14m boots pve2
at 18m recovery commands pve2
until 19m
expect says "and does not start it"
