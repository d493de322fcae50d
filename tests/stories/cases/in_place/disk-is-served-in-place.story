# A disk that carries an OSD fails SMART.
# The service in place: noout is held, no guest moves, the technician asks before pulling the disk.
# It would hurt if a guest were moved, the machine called safe to switch off, or the disk pulled while its data is needed.

nodes 3
ceph 2
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
stopped 103 on pve2
at 1m alarm pve2 disk:sdb
after handed-over 30s osd 2 fails
after handed-over 1m page pve2
after handed-over 1m pull-page pve2
after handed-over 1m work-order
after handed-over 2m technician pulls 2 of pve2
after handed-over 12m technician inserts 2 on pve2
after handed-over 13m clears pve2 disk:sdb
after handed-over 15m ask done "changed the disk, new serial N2"
until closed
expect never migrate any
expect shown unsafe
expect journal closed ending=served
