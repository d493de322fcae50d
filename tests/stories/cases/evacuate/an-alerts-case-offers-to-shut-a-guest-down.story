# A fan fails on a node whose guest has a passed-through device.
# The case names the command that has the guest shut down, and that command starts the drain.
# It would hurt if the operator had to know an option that nothing mentions.

nodes 3
channels pager ops
vm 101 on pve2 device hostpci0
vm 102 on pve2
at 10s flaps pve2 FAN3 times 3 every 2
at 2m status
at 3m types "pitlane drain pve2 --shut-down 101 --yes"
until 7m
expect says "pitlane drain pve2 --shut-down 101" before 3m
expect never did anything before 3m
expect guest 101 is stopped on pve2
expect case 1 is handed-over
