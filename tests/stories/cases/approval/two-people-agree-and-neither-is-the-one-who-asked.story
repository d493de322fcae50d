# A policy wants two people. Whoever asked for the drain may be the first to agree, and not the second.
# Nothing is touched with one approval, however often it is given; the same name in capitals is the same person.
# Both names stand in the journal before the first guest leaves.

nodes 3
ceph 2
mode approve
second-person
vm 101 on pve2 ha
vm 102 on pve2
at 1m ask by alice drain pve2
at 3m ask by alice approve
at 5m ask by alice approve
at 6m ask by Alice approve
at 20m ask by bob approve
until 30m
expect journal refused 2
expect never journal drain-begins before "bob approve"
expect journal drain-begins
