# All other nodes give an arriving guest an identity that the drained node cannot keep.
# The container moves, and the plan warns that it cannot return.
# It would hurt if only running VMs were named.

nodes 3
containers restart
node pve1 runs 9.2.33
node pve3 runs 9.2.33
ct 202 on pve2
at 1m ask drain pve2 yes
until 10m
expect warned home-is-older
expect migrate 202
