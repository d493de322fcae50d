# A colleague's noout and HA maintenance are there before the node leaves, so pitlane takes none of its own.
# The colleague takes both back while the technician has the node open: now pitlane holds them, and owes them.
# At the end nothing is held by anybody.

nodes 3
ceph 2
soak 30m
vm 101 on pve2 ha
vm 102 on pve2
at 30s human noout on pve2
at 30s human maintenance on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 10m human noout off pve2
after handed-over 12m human maintenance off pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until 1h5m
expect did noout_on after "human noout off"
expect did maintenance_on after "human maintenance off"
expect nothing held
expect journal closed ending=returned
expect guests as before
