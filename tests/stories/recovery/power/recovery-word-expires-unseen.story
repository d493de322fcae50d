# A person has seen that the node is off.
# The word outlives a restart of pitlane.
# It does not outlive a quarter of an hour without a look.

nodes 3
channels pager ops
recovery
vm 101 on pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 6m pitlane dies for 60
at 8m recovery plan pve2
at 9m pitlane dies for 900
at 25m recovery plan pve2
until 26m
expect never journal off-unproved before "dies for 900"
expect journal off-unproved
