# The emptiest node has lost the shared storage.
# Neither the machine nor the containers are sent there; all go to the third node.
# No move fails, and no container stays down.

nodes 3
soak 1m
containers restart
vm 101 on pve1
ct 103 on pve1
ct 104 on pve1
vm 301 on pve3 gib 24
at 10s storage ceph-vm dies on pve2
at 1m ask drain pve1 yes
after handed-over 1m ask done
until closed
expect never migrate any to pve2
expect never journal move-failed
