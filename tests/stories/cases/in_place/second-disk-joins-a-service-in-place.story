# A second disk of the same node fails while the first is served.
# The work order and the page: both disks are named, and asked about together.
# It would hurt if the second were pulled on the first one's answer.

nodes 3
ceph 2
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
stopped 103 on pve2
at 1m alarm pve2 disk:sdb
after handed-over 2m alarm pve2 disk:sdc
after handed-over 14m osd 2 fails
after handed-over 14m osd 3 fails
after handed-over 15m pull-page pve2
after handed-over 16m technician pulls 2 of pve2
after handed-over 20m technician inserts 2 on pve2
after handed-over 22m technician pulls 3 of pve2
after handed-over 26m technician inserts 3 on pve2
after handed-over 27m clears pve2 disk:sdb
after handed-over 27m clears pve2 disk:sdc
after handed-over 28m work-order
after handed-over 30m ask done "both changed"
until closed
expect journal also-in-place
expect did open_work_order 1
expect journal closed ending=served
