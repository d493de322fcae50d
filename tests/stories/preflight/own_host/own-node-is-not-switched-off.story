# The node on which pitlane is installed loses a storage, and an operator asks pitlane to switch it off through its BMC.
# The request is refused.
# Otherwise pitlane would cut its own power, and could not switch the node on again.

nodes 3
channels pager ops
bmc
recovery power pve2 5N81-4D2W
vm 101 on pve2 disk 8
vm 102 on pve2
self node pve2
bmc pve2 serial 5N81-4D2W
at 2m storage local-lvm dies on pve2
at 4m recovery begin pve2
at 6m recovery power-off pve2 stopping 102
until 9m
expect says "pitlane itself runs on pve2; move it first"
expect never did power_off
