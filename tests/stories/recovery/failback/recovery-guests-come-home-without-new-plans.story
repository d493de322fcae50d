# A dead node returns while one guest is still down, and people bring three others home, one after the other.
# The case asks for approval once, and plans no drain while they arrive. It plans again when the recovery is closed.
# It would hurt if each arrival sent another plan to approve.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2
vm 102 on pve2
vm 103 on pve2
vm 104 on pve2
vm 105 on pve2
at 2m dies pve2
at 5m recovery begin pve2
at 5m recovery off pve2 X
at 6m recovery paste 101
at 6m recovery paste 102
at 6m recovery paste 103
at 6m recovery paste 104
at 9m boots pve2
at 13m recovery go-home 101
at 15m recovery go-home 102
at 17m recovery go-home 103
at 20m recovery close pve2
until 22m
expect told about approve 1 before "recovery close"
