# An HA guest on pve1 is in a rule whose type this version of pitlane does not know.
# The verdict for pve1 is NO, and names the guest and the rule. That for pve2 is YES, without a word of it.
# It would hurt if the rule were guessed at, or if one new rule stopped the work on every node.

# Tests the check ha-candidates.
nodes 3
vm 101 on pve1 ha
vm 201 on pve2 ha
ha has-unknown 101 "the type rack-affinity of rule racks"
at 1m check pve1
at 2m check pve2
until 3m
expect shown no before 2m
expect says "pitlane does not know the type rack-affinity of rule racks"
expect shown yes after 90s
expect never warned anything after 90s
