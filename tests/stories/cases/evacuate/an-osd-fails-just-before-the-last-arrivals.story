# An OSD of another host fails just before the last two guests arrive together, while a recent reading shows Ceph healthy.
# The drain reads Ceph again before the hand-over, and keeps the node.
# It would hurt if the node were called safe while its disks are needed.

nodes 4
ceph 2
vm 101 on pve2 gib 8
vm 102 on pve2 gib 8
at 10s ask drain pve2 yes
after draining 12s osd 0 fails
after draining 30s page pve2
until 2m
# Ceph shows the failure after two seconds, while the reading from before it is still in use.
expect journal arrived 2 within 4s of "osd 0 fails"
expect case 1 waits second-failure
expect never journal handed-over
expect never shown safe
