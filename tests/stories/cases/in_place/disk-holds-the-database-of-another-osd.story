# A failing disk holds one OSD and the database of another.
# The plan and the work order name both, and Ceph is asked about them together.
# It would hurt if a technician pulled the disk and an OSD stopped that nobody had judged.

nodes 3
ceph 2
vm 101 on pve2
osd 3 on sdc has its database on sdb
at 1m alarm pve2 disk:sdb
after handed-over 30s osd 2 fails
after handed-over 30s osd 3 fails
after handed-over 1m pull-page pve2
after handed-over 1m work-order
until 14m
expect says "with OSD 2 and OSD 3"
expect says "may be taken out"
