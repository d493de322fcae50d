# Two may be out at once. pve2 is handed over and still switched on when pve3 is asked for.
# The quorum: a node that was handed over may be switched off at any moment, so its vote is no vote any more.
# It would hurt if two technicians were both told "safe", and the two nodes that are left were no majority.

nodes 4
budget nodes 2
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
expect waits quorum-after case=2
expect never journal drain-begins case=2 before journal proved case=1
expect journal drain-begins case=2
