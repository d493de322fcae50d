# pve1, pve2 and pve3 carry Ceph's monitors. pve2 is handed over and still switched on when pve3 is asked for.
# Ceph's health: a monitor on a node that was handed over may stop at any moment, and does not count.
# It would hurt if both nodes were switched off, and one monitor of three stopped all storage.

nodes 7
ceph 2
pool rbd size 4 min 2
soak 1m
budget nodes 2
helper allows 2
budget drains 9
vm 101 on pve2
vm 102 on pve3
at 10s ask drain pve2 yes
after handed-over 1m ask drain pve3 yes
after handed-over 4m status
after handed-over 5m technician opens pve2
after handed-over 20m technician closes pve2
after handed-over 25m ask case 1 done
until 2h
expect waits mons-after case=2
expect never journal drain-begins case=2 before journal proved case=1
expect journal drain-begins case=2
