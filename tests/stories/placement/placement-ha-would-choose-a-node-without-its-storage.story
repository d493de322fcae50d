# HA would move its guest to the node with the fewest guests, which has lost the shared storage.
# The verdict is no, and says what to bring back.
# When the storage works again, the drain begins.

nodes 3
vm 101 on pve1 ha
vm 301 on pve3
at 10s storage ceph-vm dies on pve2
at 1m ask drain pve1 yes
at 2m status
at 3m storage ceph-vm works on pve2
until 12m
expect waits ha-no-candidate
expect never journal drain-begins before "ceph-vm works"
expect journal drain-begins
