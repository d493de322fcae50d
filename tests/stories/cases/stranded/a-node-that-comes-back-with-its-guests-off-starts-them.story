# The node dies at the beginning of its drain and comes back; its guests have no autostart and are off.
# The judgement after it: they are started first, then the node is judged, and they leave like others. The page tells of noout.
# It would hurt if the node were handed over with guests of ours down and nobody told.

nodes 4
ceph 2
channels oncall ops
vm 101 on pve2 gib 24 disk 40 noboot
vm 102 on pve2 gib 24 noboot
# HA maintenance comes first, so no guest leaves in the first turn of the drain.
vm 900 on pve1 ha
at 1m flaps pve2 FAN3 times 3 every 60
after draining 1s dies pve2
after stranded 10m boots pve2
until 1h
expect did start 2 before migrate any
expect journal handed-over
