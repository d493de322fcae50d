# pitlane is away for ten minutes, in which a person ends HA maintenance and forgets noout.
# It asks before it drains again.
# It would hurt if a quick return of its host overruled the person.

nodes 3
channels oncall ops
ceph 1
vm 101 on pve2 ha
vm 102 on pve2
vm 103 on pve2 gib 64
at 10s ask drain pve2 yes
after draining 50s pitlane dies for 600
at 5m human maintenance off pve2
until 20m
expect journal approval-too-old 1
expect never did maintenance_on after 5m
expect case 1 is preparing
