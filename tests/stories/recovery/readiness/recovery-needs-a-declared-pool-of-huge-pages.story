# A VM uses the declared pool of huge pages of its node, and no other node has one.
# Its recovery status is red and names the missing pool.
# Otherwise a recovery would move it to a node where it does not start, and it would stay down after its own node is back.

nodes 3
recovery
node pve1 hugepages 8
declared-hugepages 8 on pve1
vm 101 on pve1 gib 4
give 101 setting hugepages 1024
at 1m recovery cards
until 2m
expect journal red-card guests=101
expect says "has no declared pool of huge pages"
