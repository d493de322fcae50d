# In the soak, the service is away for a minute and a half, and is later paused for a minute.
# The soak goes on, because the node has not rebooted and no OSD has restarted.
# Otherwise an upgrade of pitlane would cost a whole soak.

nodes 3
ceph 2
soak 20m
vm 101 on pve2
at 1m ask drain pve2 yes
after handed-over 1m technician opens pve2
after handed-over 3m technician closes pve2
after handed-over 8m ask done "new fan"
after proving 5m pitlane dies for 90
after proving 10m ask pause "a moment"
after proving 11m ask resume
until closed
expect journal proof-begins 1
expect journal proved within 16m of "pitlane dies"
