# Two nodes have a fan that fails.
# The check of neighbours: whoever approves the first drain reads that another node is sick, too.
# It would hurt if the plan looked as safe as on a healthy cluster.

# Tests the check neighbours.
nodes 5
ceph 2
mode approve
vm 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
at 3m alarm pve4 FAN1
at 8m verdict pve2
until 12m
expect warned neighbour-sick
