# A strict rule keeps an HA guest to the dead node.
# After ten minutes the line shows how to take it from HA.
# Then it comes back like any other.

nodes 3
channels pager ops
recovery
vm 101 on pve2 ha
strict pinned 101 on pve2
at 2m dies pve2
at 14m recovery plan pve2
at 15m recovery paste 101
at 16m recovery paste 101
until 18m
expect never journal guest-recovered before "recovery paste"
expect journal guest-recovered
expect guest 101 runs on pve1
