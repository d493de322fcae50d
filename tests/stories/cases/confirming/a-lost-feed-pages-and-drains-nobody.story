# # A lost feed pages and drains nobody
# Three power supplies fail within a minute: one feed, not three broken parts. One page, and no node leaves.
# The feed comes back, the sensors read good, and the cases end as false alarms.

# Tests the check budgets.
nodes 4
action drain for psu
vm 101 on pve1
vm 102 on pve2
class psu
channels oncall ops
budget domain feed-a pve1 pve2 pve3
correlate 2 within 10m domain
at 1m alarm pve1 PS1
at 1m alarm pve2 PS1
at 2m alarm pve3 PS1
at 30m clears pve1 PS1
at 30m clears pve2 PS1
at 31m clears pve3 PS1
until closed
expect paged 1
expect never did anything
expect journal false-alarm 3
