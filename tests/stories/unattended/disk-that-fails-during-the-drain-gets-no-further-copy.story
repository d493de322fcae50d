# While VMs with local disks leave one by one, the system disk of a target begins to fail.
# pitlane must send the remaining ones to the other target.
# Otherwise it would follow a plan that was made for a sound node.

nodes 3
channels oncall ops
monitor webhook
short-waits
soak 20s
vm 101 on pve1 disk 100
vm 102 on pve1 disk 100
vm 103 on pve1 disk 100
vm 104 on pve1 disk 100
vm 105 on pve1 disk 100
vm 106 on pve1 disk 100
vm 107 on pve1 disk 100
vm 108 on pve1 disk 100
at 1m reports pve1 fan "Fan 3" bad
after draining 20s reports pve2 disk sda bad
until 3h
expect journal replanned
expect never migrate any to pve2 after "disk sda bad"
expect journal handed-over
