# A target loses its storage while the first guest is still moving, and the cluster's list calls it available.
# The state of storages is read again during the drain.
# The container that was planned there goes to the other target.

nodes 3
canary
containers restart
vm 101 on pve1 gib 100
ct 102 on pve1
at 1m ask drain pve1 yes
after draining 1s storage ceph-vm fails on pve3
until 8m
expect never migrate 102 to pve3
expect guest 102 runs on pve2
