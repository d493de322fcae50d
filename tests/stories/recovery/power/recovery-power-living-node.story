# A storage dies, and its node lives and runs a healthy guest.
# Switching it off needs a flag that names that guest, and is refused while the cluster needs the node's vote.
# Then it is switched off, and the healthy guest joins the plan.

nodes 3
channels pager ops
bmc
recovery power pve2 5N81-4D2W
recovery rate pbs 100
vm 101 on pve2 disk 8
vm 102 on pve2
bmc pve2 serial 5N81-4D2W
at 2m storage local-lvm dies on pve2
at 4m recovery begin pve2
at 5m recovery power-off pve2
at 5m recovery power-off pve2 stopping 101
at 6m dies pve3
at 7m recovery power-off pve2 stopping 102
at 8m boots pve3
at 11m recovery power-off pve2 stopping 102
until 13m
expect journal refused 3
expect never did power_off before 11m
expect did power_off
