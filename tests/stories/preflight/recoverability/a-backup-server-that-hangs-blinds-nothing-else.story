# The backup server does not answer while a node is judged; it comes back, and one guest's newest backup was verified and found broken.
# Recoverability: first "not observable", then the broken one is told; everything else of the verdict is seen all the time.
# It would hurt if the whole verdict waited for a backup server, or if a broken backup counted.

# Tests the check recoverability.
nodes 4
ceph 2
mode approve
vm 101 on pve2
vm 102 on pve2
backup 101 on pbs aged 7h broken
store pbs kind pbs server 10.99.9.1 hangs
at 1m flaps pve2 FAN3 times 3 every 60
at 6m cards pve2
at 8m estate store pbs answers
at 12m cards pve2
until 15m
expect warned backups-unseen before 8m
expect warned no-good-backup after 8m
