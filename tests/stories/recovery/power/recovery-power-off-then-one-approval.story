# A node is cut off; one order switches it off, and one approval brings its guests back.
# It is not switched on again while pitlane restores a guest.
# After the repair it is, and nothing runs twice.

nodes 3
channels pager ops
bmc
restore-script
recovery power pve2 5N81-4D2W
recovery rate pbs 100
vm 101 on pve2
vm 102 on pve2 disk 32
bmc pve2 serial 5N81-4D2W
at 2m cut pve2 corosync
at 5m recovery power-off pve2
at 6m recovery approve pve2
at 7m recovery power-on pve2
at 12m uncut pve2
at 12m ask done "a new network card"
at 13m recovery power-on pve2
until 15m
expect never did power_on before "ask done"
expect did power_on
expect journal guest-recovered 2
