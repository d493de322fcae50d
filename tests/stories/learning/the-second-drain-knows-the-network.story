# The same node is drained twice; the first time nobody knows how fast guests move here.
# A forecast that says what it rests on, and a second one that is nearer to what then happens.
# It would hurt if every maintenance window were planned with the guess of the first day.

nodes 3
ceph 2
soak 10m
vm 101 on pve1 gib 32
vm 102 on pve1 gib 32
vm 103 on pve1 gib 16
vm 104 on pve1 gib 16 dirty 40
ct 201 on pve1
at 1m ask drain pve1 yes
after handed-over 5m technician opens pve1
after handed-over 25m technician closes pve1
after handed-over 28m ask done "firmware is new"
at 3h ask drain pve1 yes
after handed-over-2 5m technician opens pve1
after handed-over-2 25m technician closes pve1
after handed-over-2 28m ask done "and the battery"
until closed
expect journal took case=1 from=default
expect journal took case=2 from=measured
