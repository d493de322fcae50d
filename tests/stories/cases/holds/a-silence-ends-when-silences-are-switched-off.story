# The team switches silences off while a node is out and silenced.
# The one that is held goes back at once; nothing new is set.
# It would hurt if a wish to hear everything counted from the next case on only.

nodes 3
alertmanagers 1
silences 30m NodeDown
soak 10m
vm 101 on pve2
at 1m alarm pve2 FAN3
after handed-over 2m technician opens pve2
after handed-over 3m silences off
after handed-over 40m technician closes pve2
after handed-over 41m clears pve2 FAN3
after handed-over 42m ask done
until closed
expect did silence_off within 1m of "silences off"
expect did silence_on 1
