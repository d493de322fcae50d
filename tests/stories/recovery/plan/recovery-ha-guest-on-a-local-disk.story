# An HA guest has a local disk: a red card.
# On the day HA takes it to a node without the disk, and gives up.
# Only after a person has taken it from HA does the plan touch its file.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 ha disk 8
at 2m dies pve2
at 3m30s recovery plan pve2
at 7m recovery plan pve2
at 8m recovery paste 101
at 9m recovery commands pve2
at 10m recovery paste 101 takes 2m
at 14m recovery home pve2
until 15m
expect journal red-card guests=101 before "dies pve2"
expect guest 101 runs on pve1
