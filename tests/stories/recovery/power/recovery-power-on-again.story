# A dead node is not switched on while a guest is half recovered, or while a technician has it.
# Nor is it while a guest is marked as recovered and would start there a second time.
# After that it is switched on.

nodes 3
channels pager ops
bmc
recovery power pve2 5N81-4D2W
recovery rate pbs 100
soak 1m
vm 101 on pve2
vm 102 on pve2 disk 8
vm 103 on pve2
bmc pve2 serial 5N81-4D2W
at 2m dies pve2
at 5m recovery begin pve2
at 6m recovery paste 101
at 6m recovery paste 102 takes 2m
at 7m recovery power-on pve2
at 8m30s human parks 103
at 9m recovery done 103
at 9m30s human unparks 103 on pve2
at 10m recovery power-on pve2
at 11m ask done "a new board"
at 12m recovery power-on pve2
at 13m recovery skip 103
at 14m recovery home pve2
at 14m recovery power-on pve2
until 17m
expect never did power_on before 14m
expect did power_on
