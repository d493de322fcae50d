# A guest sees its node's own processor; one other node lacks a feature, another runs an older Proxmox, the third is alike.
# The planner: both are closed to the guest, and it goes to the third; guests with a named model go anywhere but back to the older version.
# It would hurt if the guest arrived well on the unlike node and died an hour later.

# Tests the check processors.
nodes 4
ceph 2
vm 101 on pve2
vm 102 on pve2
cpu host 101
processor pve1 lacks avx2
processor pve3 runs 9.1.4
at 1m flaps pve2 FAN3 times 3 every 60
until 10m
expect guest 101 runs on pve4
expect migrate 101 1
