# The emptiest node has a full root file system.
# The container goes to another node at the first try.
# It would hurt if it were stopped and moved to a node where it cannot start.

nodes 3
soak 2m
ct 101 on pve1
vm 301 on pve3 gib 16
root-space pve2 full
at 1m ask drain pve1 yes
after handed-over 2m ask done
until closed
expect never migrate 101 to pve2
expect migrate 101 to pve3 1
