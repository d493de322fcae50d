# Somebody has set noout on the host before the case began.
# The owner of a mark: what was there before us is not ours, so it is told and left.
# It would hurt if the other person's maintenance lost its protection because ours was over.

nodes 3
ceph 2
vm 101 on pve2 ha
at 30s human noout on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect held noout on pve2
expect never did noout_off
