# A fan fails on a node whose VMs have local disks, and the system disk of pve2 is failing.
# pitlane must copy those disks to pve3, and may send the VM on shared storage anywhere.
# Otherwise the only copy of a disk would lie on a failing one.

nodes 3
channels oncall ops
monitor webhook
short-waits
soak 20s
vm 101 on pve1 disk 8
vm 102 on pve1 disk 8
vm 103 on pve1
vm 301 on pve3 gib 32
at 0s reports pve2 disk sda bad
at 1m reports pve1 fan "Fan 3" bad
until 25m
expect guest 101 runs on pve3
expect guest 102 runs on pve3
expect guest 103 runs on pve2
expect never waits approval
