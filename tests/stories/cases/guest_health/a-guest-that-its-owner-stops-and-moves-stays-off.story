# While its node is out, the owner stops a guest and migrates it to a third node.
# The return; the stop task is on a node that the guest has left.
# It would hurt if the guest were started.

nodes 3
ceph 2
soak 2m
vm 101 on pve2
vm 102 on pve2 gib 100
at 10s ask drain pve2 yes
after handed-over 5m human stops 101
after handed-over 7m human moves 101 to pve1
after handed-over 10m ask done "ok"
until closed
expect guest 101 is stopped on pve1
expect never did start
