# While a drained node is off, a second node dies, and quorum is lost.
# The operators are paged within a minute.
# It would hurt if the worst second failure were reported last.

nodes 3
channels pager ops
vm 201 on pve2
at 1m ask drain pve2 yes
at 4m dies pve2
at 5m dies pve1
until 10m
expect says "page to pager: The cluster has no quorum: pve1 and pve2 are missing" before 6m
