# The new disk gets a new OSD, and a person takes the old one out of Ceph.
# The proof: the host has as many OSDs as before, all of them up and in.
# It would hurt if the service were called done while the old OSD is gone and no new one is there.

nodes 3
ceph 2
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
stopped 103 on pve2
at 1m alarm pve2 disk:sdb
after handed-over 90s osd 2 fails
after handed-over 2m technician pulls 2 of pve2
after handed-over 5m clears pve2 disk:sdb
after handed-over 6m ask done "old one out"
after handed-over 10m human purges 2
after handed-over 20m technician inserts 2 as 6 on pve2
until closed
expect never journal proved before "technician inserts"
expect journal proved
expect journal osd-replaced
