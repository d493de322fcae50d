# Somebody set norecover on the whole Ceph and forgot it; later it is taken off.
# The check of flags: while Ceph may not heal no node leaves, and the flag is named; it is never ours to clear.
# It would hurt if a disk died during the work and no copy were made again.

# Tests the check ceph-flags.
nodes 4
ceph 2
vm 101 on pve2
at 30s human flag norecover on
at 1m flaps pve2 FAN3 times 3 every 60
at 5m status
at 10m human flag norecover off
until 10m30s
expect waits foreign-flag
expect never journal drain-begins before "norecover off"
expect journal drain-begins
