# Ceph refuses noout for three minutes at the start of a drain.
# The guests leave the faulty node meanwhile, and the hand-over waits for the flag.
# It would hurt if guests stayed on a failing node for a flag that only the technician needs.

nodes 3
ceph 2
vm 101 on pve2
vm 102 on pve2
at 0s spoil CephNoout slow for 180
at 10s ask drain pve2 yes
until 10m
expect journal arrived 2 before 1m
expect never journal handed-over before 3m
expect case 1 is handed-over
expect held noout on pve2
