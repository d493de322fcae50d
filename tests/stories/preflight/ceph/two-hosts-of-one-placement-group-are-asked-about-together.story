# Two may be out at once. pve4 is handed over and still switched on when pve5 is asked for.
# Ceph: may the OSDs of both stop together? Each host alone may, and both together hold too many copies of some data.
# It would hurt if both were shown as safe, and both were pulled in the same minute.

nodes 5
ceph 2
soak 1m
budget nodes 2
helper allows 2
budget drains 9
vm 101 on pve4
vm 102 on pve5
at 10s ask drain pve4 yes
after handed-over 1m ask drain pve5 yes
after handed-over 4m status
after handed-over 5m page pve4
after handed-over 6m technician opens pve4
after handed-over 20m technician closes pve4
after handed-over 25m ask case 1 done
until 2h
expect waits not-ok-to-stop case=2
expect never journal drain-begins case=2 before journal proved case=1
expect journal drain-begins case=2
