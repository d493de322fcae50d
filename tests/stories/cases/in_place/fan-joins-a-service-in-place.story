# A fan fails while the technician has a disk of the same node.
# The case: it becomes a drain, judged anew with noout still held, and the work order gets another round.
# It would hurt if the fan were forgotten, the node drained without approval while the disk is out, or a second work order written.

nodes 3
ceph 2
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
stopped 103 on pve2
at 1m alarm pve2 disk:sdb
after handed-over 90s osd 2 fails
after handed-over 2m technician pulls 2 of pve2
after handed-over 3m alarm pve2 FAN3
after handed-over 20m technician inserts 2 on pve2
after handed-over 21m clears pve2 disk:sdb
after handed-over-2 1m technician opens pve2
after handed-over-2 5m clears pve2 FAN3
after handed-over-2 6m technician closes pve2
after handed-over-2 10m ask done "disk and fan changed"
after handed-over-2 9m work-order
until closed
expect never journal drain-begins before "technician inserts"
expect journal drain-begins
expect did open_work_order 1
