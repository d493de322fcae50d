# A strict HA rule allows a guest only the node that has to leave.
# The verdict: HA itself would say nothing and do nothing, so it is found before, with the rule's name.
# It would hurt if it were found in the middle of the drain, with half of the node gone.

# Tests the check ha-candidates.
nodes 3
ceph 2
vm 101 on pve2 ha
vm 102 on pve2
strict licence 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
until 20m
expect case 1 waits ha-no-candidate
expect never did anything
