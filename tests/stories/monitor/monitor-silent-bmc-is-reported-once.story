# No BMC answers for an hour, at a site whose only source of alerts is the built-in monitor.
# The operators are told once for each node, when the policy has confirmed the silence.
# It would hurt if the fans went unwatched until somebody happened to look.

nodes 3
channels pager ops
bmc
monitor proxmox bmc
at 1m spoil BmcSummary unreachable for 3600
until 90m
expect told about bmc-silent 3
