# Two of six members are spares that are off, and there is a quorum device.
# pve1 is drained within a budget of one node.
# When the quorum device fails, the node is no longer safe to power off.

# Tests the check budgets.
nodes 6
channels pager ops
qdevice 1
spare pve5 pve6
recovery rate pbs 100
vm 101 on pve1 ha
vm 102 on pve1
stopped 105 on pve5
off pve5
off pve6
at 10m ask drain pve1 yes
after handed-over 1m page pve1
after handed-over 2m qdevice is away
after handed-over 3m page pve1
after handed-over 4m qdevice is back
after handed-over 5m page pve1
until 20m
expect journal handed-over
expect shown unsafe after "qdevice is away" before "qdevice is back"
