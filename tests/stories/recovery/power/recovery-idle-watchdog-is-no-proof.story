# HA is in use, but the local manager of the dead node was idle.
# HA fences it all the same; no watchdog has reset it.
# There is no proof.

nodes 3
channels pager ops
recovery
vm 100 on pve1 ha
vm 101 on pve2
at 2m dies pve2
at 9m recovery proof pve2
until 10m
expect journal outage-seen
expect never journal off-proved
