# The one on call wants to hear everything and ends our silence.
# Told of it, pitlane leaves it at that for this round of work.
# It would hurt if they had to fight a machine for their own pager.

nodes 3
alertmanagers 1
silences 30m NodeDown
soak 10m
vm 101 on pve2
at 1m alarm pve2 FAN3
after handed-over 2m human ends silence pve2
after handed-over 3m technician opens pve2
after handed-over 40m technician closes pve2
after handed-over 41m clears pve2 FAN3
after handed-over 42m ask done
until closed
expect did silence_on 1
expect journal silence-left
