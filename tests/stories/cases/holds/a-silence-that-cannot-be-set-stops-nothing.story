# Alertmanager lets nobody set silences.
# It is told once; the drain goes on, and so does the return.
# It would hurt if the comfort of the one on call kept a sick node in service.

nodes 3
alertmanagers 1
silences 30m NodeDown
soak 10m
vm 101 on pve2
at 1m alarm pve2 FAN3
at 2m spoil SilenceSet refused for 36000
after handed-over 2m technician opens pve2
after handed-over 8m technician closes pve2
after handed-over 9m clears pve2 FAN3
after handed-over 10m ask done
until closed
expect journal silence-not-set 1
expect journal closed ending=returned
