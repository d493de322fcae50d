# The node dies in the middle of the drain, with guests aboard.
# Stranded: nothing new is taken, HA recovers its guests, people the others; then it is the technician's.
# It would hurt if pitlane went on migrating from a dead machine, or called it empty.

nodes 4
ceph 2
vm 101 on pve2 ha gib 8
vm 102 on pve2 gib 24 disk 40
vm 103 on pve2 gib 24
vm 104 on pve2 ha gib 24
at 1m flaps pve2 FAN3 times 3 every 60
after draining 18s dies pve2
after draining 3m page pve2
after stranded 10m human starts 102
after stranded 20m ask note "102 and 103 wait for the node: their disks are on it"
after stranded 40m boots pve2
after stranded 45m unlock 102
until 1h30m
expect never did migrate after journal died before "boots pve2"
expect never journal handed-over before "boots pve2"
expect journal handed-over
expect never warned own-daemons-down
