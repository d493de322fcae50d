# Alertmanager is started again with an empty disk while the node is out, and is dead when ours is to be renewed.
# Nobody ended it: it is set again, and that it could not be for a while is told once.
# It would hurt if a restart were taken for a person's wish.

nodes 3
alertmanagers 1
silences 30m NodeDown
soak 10m
vm 101 on pve2
at 1m alarm pve2 FAN3
after handed-over 2m technician opens pve2
after handed-over 3m alertmanagers forget
after handed-over 17m alertmanager 1 dies
after handed-over 25m alertmanager 1 restarts
after handed-over 38m technician closes pve2
after handed-over 39m clears pve2 FAN3 swallowed
after handed-over 40m ask done
until closed
expect did silence_on after "alertmanagers forget"
expect journal silence-not-set 1
