# The node's copies are never the last of a placement group, as in the first of two sites, so Ceph 20's ok-to-stop counts none.
# The node is drained, because its OSDs are up and every pool keeps enough copies.
# It would hurt if no node of that site could ever be serviced.

nodes 4
ceph 2
all osds run 20.2.4
at 0s copies on pve2 come first
vm 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 2m page pve2
until 10m
expect never waits empty-answer
expect shown safe
