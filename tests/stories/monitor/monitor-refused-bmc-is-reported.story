# The readings of all three BMCs are refused, as they are when the addresses are mixed up.
# The operators are told the reason once for each node, although the policy only records a silent BMC.
# It would hurt if servers went unwatched and nobody knew.

nodes 3
channels pager ops
bmc
monitor proxmox bmc
at 1m spoil BmcSummary refused for 3600
until 20m
expect told about bmc-refused 3
