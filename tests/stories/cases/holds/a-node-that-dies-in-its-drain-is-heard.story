# The node dies with guests aboard while it is drained, and its alarms are silenced.
# The silence is ended at once: this death is none of our work.
# It would hurt if nobody were called for guests that are down.

nodes 3
alertmanagers 1
silences 30m NodeDown
vm 101 on pve2 dirty 4000
vm 102 on pve2 dirty 4000
at 1m alarm pve2 FAN3
after draining 15s dies pve2
until 20m
expect did silence_off within 1m of "dies pve2"
