# A node is cut off and its guest goes on writing; the plan offers to switch it off.
# pitlane does that only on an operator's order, and does not wait ten minutes for the BMC's list of parts.
# The state that the BMC reports afterwards is the proof, and the guest comes back elsewhere.

nodes 3
channels pager ops
bmc
recovery power pve2 5N81-4D2W
vm 101 on pve2
bmc pve2 serial 5N81-4D2W
at 1m bmc pve2 takes 600
at 1m recovery power-off pve2
at 2m cut pve2 corosync
at 5m recovery commands pve2
at 6m recovery power-off pve2
at 6m recovery power-off pve2
at 7m recovery proof pve2
at 8m recovery paste 101
until 10m
expect never did power_off before 6m
expect journal off-proved within 1m of did power_off
expect guest 101 runs on pve1
