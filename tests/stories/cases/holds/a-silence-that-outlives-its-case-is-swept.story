# Somebody lengthened our silence, and Alertmanager was dead until after its first end: the case has forgotten it.
# When it answers again, the silence is found by its mark, and ended.
# It would hurt if a node that is in service stayed silenced for hours.

nodes 3
alertmanagers 1
silences 30m NodeDown
soak 10m
vm 101 on pve2
at 1m alarm pve2 FAN3
after handed-over 2m human lengthens silence pve2 by 36000
after handed-over 2m technician opens pve2
after handed-over 8m technician closes pve2
after handed-over 9m clears pve2 FAN3
after handed-over 590s alertmanager 1 dies
after handed-over 10m ask done
after handed-over 50m alertmanager 1 restarts
until 2h
expect did silence_off after journal silence-outlives
expect nothing held
