# The node dies while one of its disks is served, with its guests aboard.
# The case: the guests are stranded, and whether Ceph heals is a person's choice.
# It would hurt if noout stayed on a dead node and nobody was told.

nodes 3
ceph 2
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
stopped 103 on pve2
at 1m alarm pve2 disk:sdb
after handed-over 5m dies pve2
after handed-over 15m status
after handed-over 20m ask heal
after handed-over 60m boots pve2
after handed-over 70m clears pve2 disk:sdb
until 3h
expect waits stranded-guests
expect never did noout_off before "ask heal"
expect did noout_off
