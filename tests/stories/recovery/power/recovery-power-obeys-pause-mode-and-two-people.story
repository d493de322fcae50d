# No order is accepted in the mode observe or during a pause.
# With the two-person rule, the same person cannot confirm an order, and it expires.
# It is carried out once a second person gives it.

nodes 3
channels pager ops
bmc
recovery power pve2 5N81-4D2W
second-person
mode observe
vm 101 on pve2
bmc pve2 serial 5N81-4D2W
at 2m cut pve2 corosync
at 5m recovery power-off pve2
at 6m mode act
at 7m ask pause "looking"
at 8m recovery power-off pve2
at 9m ask resume
at 10m recovery power-off pve2 by ana
at 11m recovery power-off pve2 by ana
at 21m recovery power-off pve2 by ben
at 22m recovery power-off pve2 by ana
until 23m
expect never did power_off before 22m
expect did power_off
