# A local storage dies; its node lives, and lists the guest as running.
# After a person has begun, the block stops the guest first and then parks it.
# A guest on another storage is not in the plan.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
vm 102 on pve2
at 2m storage local-lvm dies on pve2
at 5m recovery paste 101
at 6m recovery begin pve2
at 7m recovery commands pve2
at 8m recovery paste 101 takes 2m
until 13m
expect never journal guest-recovered before "recovery begin"
expect journal guest-recovered
expect guest 101 runs on pve1
