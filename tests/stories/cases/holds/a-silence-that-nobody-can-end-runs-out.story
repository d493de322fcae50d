# Both Alertmanagers are dead when the technician is done, so the silence cannot be ended.
# It is told; half an hour later it is over by itself, and the soak begins when somebody lists alarms again.
# Nobody has to do anything but see to Alertmanager; the node comes back.

nodes 3
alertmanagers 2
silences 30m NodeDown
soak 10m
vm 101 on pve2
at 1m alarm pve2 FAN3
after handed-over 2m technician opens pve2
after handed-over 8m technician closes pve2
after handed-over 9m clears pve2 FAN3
after handed-over 590s alertmanager 1 dies
after handed-over 590s alertmanager 2 dies
after handed-over 10m ask done
after proving 60s status
after handed-over 70m alertmanager 1 restarts
after handed-over 70m alertmanager 2 restarts
until closed
expect journal silence-lapsed
expect journal closed ending=returned
