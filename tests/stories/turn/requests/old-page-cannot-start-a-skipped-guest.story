# A page offers to switch a dead node on. A colleague skips one of its guests, and then the old page sends the order.
# The order is refused, and names the skipped guest. From a new page it is carried out.
# It would hurt if the node started a guest that somebody had just decided to leave off.

nodes 3
channels pager ops
bmc
recovery power pve2 5N81-4D2W
vm 101 on pve2
vm 102 on pve2
bmc pve2 serial 5N81-4D2W
at 2m dies pve2
at 4m recovery begin pve2
at 5m page loads recovery/pve2
at 6m recovery skip 101
at 410s page sends
at 7m recovery power-on pve2
at 8m page loads recovery/pve2
at 530s page sends
at 9m recovery power-on pve2
until 10m
expect request 3 refused
expect never did power_on before 9m
expect did power_on
