# Memory is overcommitted, and one guest of the dead node used more than the only possible target has left.
# Five minutes after the death, Proxmox forgets that use.
# The guest still does not start, so the room stays with the guest whose status was green.

nodes 3 gib 64
channels pager ops
vm 202 on pve2 gib 14
vm 301 on pve3 gib 4
vm 210 on pve2 gib 30
give 210 use 30
node pve3 uses 24
vm 219 on pve2 gib 2 disk 4
memory-overcommit 2
virtualization pve1 off
recovery rate pbs 100
at 1m dies pve2
at 4m recovery off pve2 X
at 330s recovery paste 202
at 7m recovery paste 210
at 8m recovery paste 219
until 10m
expect guest 210 is stopped on pve3
expect guest 219 runs on pve3
