# kill -9 at several moments, and a long death in the middle.
# The memory: a debt is found again, nothing is said twice, dead time is no soak.
# It would hurt if noout were left behind, or a second work order written.

nodes 3
ceph 2
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
stopped 103 on pve2
at 1m alarm pve2 disk:sdb
at 11m10s restart
after handed-over 1s restart
after handed-over 90s osd 2 fails
after handed-over 2m technician pulls 2 of pve2
after handed-over 3m pitlane dies for 600
after handed-over 14m technician inserts 2 on pve2
after handed-over 15m clears pve2 disk:sdb
after handed-over 16m ask done "changed"
after proving 1m pitlane dies for 240
after giving-back 3s restart
until closed
expect did open_work_order 1
expect did noout_on 1
expect journal closed ending=served
