# pve2 provides an NVMe over TCP subsystem at the second of its portals; another subsystem is on an array outside.
# pve2 gets a NO because a guest's disk depends on it, and a guest on the array migrates live without a warning.
# Otherwise the guest would lose its disk, or every NVMe storage would be taken for one with copies on the nodes.

nodes 3
address pve2 10.50.0.2
shared fabric kind nvmeof server 10.60.0.9:4420,10.50.0.2:4420 by node pve2
shared lun kind lvm base fabric by node pve2
shared array kind nvmeof server [2001:db8::7]:4420,10.60.0.7
vm 101 on pve1
lies 101 on lun
vm 103 on pve3
lies 103 on array
at 20s check pve2
at 30s check pve3
until 1m
expect shown no node=pve2 wait=node-serves-storage
expect shown yes node=pve3
