# The mode is set to observe while a node is out: nothing is taken any more, so the silence is not renewed, and runs out.
# The case goes on and gives back what it holds.
# It would hurt if "touch nothing" still set silences every quarter of an hour.

nodes 3
alertmanagers 1
silences 30m NodeDown
soak 10m
vm 101 on pve2
at 1m alarm pve2 FAN3
after handed-over 2m technician opens pve2
after handed-over 3m mode observe
after handed-over 40m technician closes pve2
after handed-over 41m clears pve2 FAN3
after handed-over 42m ask done
until closed
expect never did silence_renewed
expect journal closed ending=returned
