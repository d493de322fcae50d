# pitlane is away for fifty minutes in the middle of a drain.
# It then goes on with it.
# It would hurt if a reboot or an upgrade of its host left a node half drained.

nodes 3
channels oncall ops
ceph 1
vm 101 on pve2 ha
vm 102 on pve2
at 10s ask drain pve2 yes
after draining 1s pitlane dies for 3000
until 1h
expect never journal approval-too-old
expect case 1 is handed-over
