# Three nodes may be out at once, but not two of one rack. Three fans fail: two in rack a, one in rack b.
# The budget of failure domains.
# It would hurt if a rack's feed failed while its last node but one is open on the bench.

nodes 7
budget nodes 3
budget drains 9
budget domain a pve2 pve3
budget domain b pve4 pve5
vm 101 on pve2
vm 102 on pve3
vm 103 on pve4
soak 10m
at 1m flaps pve2 FAN3 times 3 every 60
after case-1:handed-over 1m flaps pve3 FAN1 times 3 every 60
after case-1:handed-over 15m flaps pve4 FAN2 times 3 every 60
until 40m
expect case 2 waits domain-out
expect case 3 is handed-over
