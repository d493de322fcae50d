# A disk is failing, and Ceph says so in its own way: slow operations, read errors, requests that hang.
# The verdict for a service in place: what the disk raises by itself is a warning.
# It would hurt if the very disk that makes trouble could not be changed because it makes trouble.

nodes 3
ceph 2
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
stopped 103 on pve2
at 30s health BLUESTORE_SLOW_OP_ALERT "1 OSD(s) experiencing slow operations in BlueStore"
at 30s health SLOW_OPS "12 slow ops, oldest one blocked for 93 sec, osd.2 has slow ops"
at 1m alarm pve2 disk:sdb
after handed-over 30s osd 2 fails
after handed-over 1m page pve2
after handed-over 1m pull-page pve2
after handed-over 1m work-order
after handed-over 2m technician pulls 2 of pve2
after handed-over 12m health SLOW_OPS gone
after handed-over 12m technician inserts 2 on pve2
after handed-over 13m clears pve2 disk:sdb
after handed-over 15m ask done "changed the disk, new serial N2"
until closed
expect warned ceph-health
expect journal closed ending=served
