# A dead node is off, by its BMC and by an operator's confirmation.
# The operator switches it on again instead of recovering its guest.
# From that order on nothing proves that it is off, and the guest starts on its own node.

nodes 3
channels pager ops
bmc
recovery power pve2 5N81-4D2W
vm 101 on pve2
bmc pve2 serial 5N81-4D2W
at 2m dies pve2
at 5m recovery off pve2 5N81-4D2W
at 6m recovery power-on pve2
at 390s recovery proof pve2
at 8m recovery power-on pve2
until 9m
expect journal off-unproved within 10s of "recovery power-on"
expect guest 101 runs on pve2
