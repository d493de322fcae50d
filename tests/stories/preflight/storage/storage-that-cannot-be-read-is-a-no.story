# The configuration of the storages cannot be read.
# It is unknown whether the node serves one, which is a no.
# The drain begins when it can be read.

nodes 3
vm 101 on pve1
at 0s spoil PveLayout slow for 120
at 10s ask drain pve1 yes
until 4m
expect waits cannot-see
expect never journal drain-begins before 2m
expect journal drain-begins
