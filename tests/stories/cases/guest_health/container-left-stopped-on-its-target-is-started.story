# A container moves with a restart, and its last start fails on the target.
# The look behind the task: it ran before, so it shall run, and it is started again.
# It would hurt if the container stayed down until somebody complained.

nodes 3
ceph 2
containers restart
ct 101 on pve2
vm 102 on pve2
at 30s spoil-move 101 stopped-at-target
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect did start on=101 before journal handed-over
