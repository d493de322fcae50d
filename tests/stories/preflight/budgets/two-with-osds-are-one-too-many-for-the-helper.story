# The budget allows two nodes out, and the helper one host with noout. HA manages no guest.
# The verdict for the second node names the helper's limit.
# Otherwise the limit would show only when the helper refuses, in the middle of the drain.

nodes 5
ceph 1
budget nodes 2
vm 101 on pve4
vm 201 on pve5
at 10s ask drain pve4 yes
after handed-over 1m ask drain pve5 yes
until 10m
expect case 2 waits helper-limit
expect journal drain-begins 1
