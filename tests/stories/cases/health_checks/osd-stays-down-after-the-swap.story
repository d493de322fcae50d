# The technician says done and the OSD does not come up.
# The proof: the work order is reopened and noout stays.
# It would hurt if a claim were taken for the repair.

nodes 3
ceph 2
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
stopped 103 on pve2
at 1m alarm pve2 disk:sdb
after handed-over 90s osd 2 fails
after handed-over 2m technician pulls 2 of pve2
after handed-over 3m clears pve2 disk:sdb
after handed-over 4m ask done "changed"
after handed-over-2 1m work-order
after handed-over-2 10m technician inserts 2 on pve2
after handed-over-2 12m ask done "the cable was loose"
until closed
expect did reopen_work_order 1
expect never did noout_off before "technician inserts"
expect did noout_off
