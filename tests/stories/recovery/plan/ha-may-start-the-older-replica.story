# An HA guest has two replicas, one of which is nine hours old.
# HA does not consider their age, so the data loss counts from the older one.
# The status says so before the failure, and the plan afterwards.

nodes 3
channels pager ops
recovery
vm 101 on pve2 ha disk 8
replicates 101 to pve3 behind 2m
replicates 101 to pve1 behind 9h failing 3
at 1m recovery cards
at 2m dies pve2
at 10m recovery progress pve2
until 11m
expect guest 101 runs on pve1
expect says "up to 9h" before 2m
expect says "Lost: up to 9h"
