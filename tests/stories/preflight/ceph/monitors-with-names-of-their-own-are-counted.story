# The monitors are called a, b and c; the one on pve3 is down, and pve2 has another.
# The majority that stays: each monitor counts where its machine is, not where its name seems to be.
# It would hurt if pve2 left and took the majority with it: every guest's writes would hang.

nodes 4
ceph 2
daemon pve1 is called a
daemon pve2 is called b
daemon pve3 is called c
vm 101 on pve2 ha
at 30s mon c stops
at 1m flaps pve2 FAN3 times 3 every 60
until 5m
expect case 1 waits mons-after
expect never did anything
