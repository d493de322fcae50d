# Two nodes are asked for at the same time, with local disks and containers and little room, and both are called off on the way.
# Two ways home at once: each guest gets its own place back, and no slot or room is promised twice.
# It would hurt if the two returns stood in each other's way for ever.

nodes 5 gib 64
budget nodes 2
budget drains 9
soak 1m
containers restart
vm 101 on pve2 gib 12
vm 102 on pve2 gib 16
ct 103 on pve2
vm 104 on pve2 disk 30 gib 8
vm 201 on pve3 gib 12
vm 202 on pve3 gib 16
ct 203 on pve3
vm 204 on pve3 disk 30 gib 8
vm 301 on pve1 gib 30
vm 304 on pve4 gib 30
vm 305 on pve5 gib 30
at 10s ask drain pve2 yes
at 20s ask drain pve3 yes
after case-1:draining 40s ask case 1 abort "a"
after case-1:draining 47s ask case 2 abort "b"
until closed
expect journal closed ending=aborted 2
expect guests as before
