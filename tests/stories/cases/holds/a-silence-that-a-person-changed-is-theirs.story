# A colleague saves our silence with another alert in it: Alertmanager ends ours and makes a new one with our comment.
# The new one is theirs: it is neither renewed nor ended, and no second one is set beside it.
# It would hurt if pitlane undid what a person had just decided.

nodes 3
alertmanagers 1
silences 30m NodeDown
soak 10m
vm 101 on pve2
at 1m alarm pve2 FAN3
after handed-over 2m human changes silence pve2
after handed-over 3m technician opens pve2
after handed-over 6m technician closes pve2
after handed-over 7m clears pve2 FAN3
after handed-over 8m ask done
until closed
expect did silence_on 1
expect never did silence_off
expect held silence on pve2
