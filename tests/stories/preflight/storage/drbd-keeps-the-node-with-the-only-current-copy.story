# One of the two copies of a DRBD volume is disconnected, and later catches up.
# pitlane refuses the node with the other copy and the tiebreaker, and lets the stale node go. After the resync the first may go, too.
# Otherwise the guest would lose its disk, or the volume its quorum.

# Tests the check storage.
nodes 3
channels oncall ops
shared linstor kind drbd
vm 101 on pve1
lies 101 on linstor
drbd vm-101-disk-1 on pve1 pve2 tiebreaker pve3
drbd resyncs for 120
at 1s drbd disconnects pve2
at 30s check pve1
at 40s check pve3
at 50s check pve2
at 1m drbd connects pve2
at 2m check pve1
at 4m check pve1
until 5m
expect shown no 2 before 45s
expect shown yes 1 before 1m
expect shown no 1 after 1m
expect shown yes after 3m
expect never warned anything
