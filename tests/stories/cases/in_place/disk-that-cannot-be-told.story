# The alarm names the bay as the BMC does, and no disk is known by that name.
# The case: nobody guesses.
# It would hurt if some other disk were called broken.

# Tests the check disks.
nodes 3
ceph 2
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
stopped 103 on pve2
at 1m alarm pve2 "disk:Drive 0"
at 20m status
until 30m
expect case 1 waits disk-unknown
expect never did anything
