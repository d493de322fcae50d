# A role on one guest replaces the token's: the guest is missing in every list, in silence. HA still counts it.
# The check of privileges: the path with the smaller role is named, and so is the guest that only HA shows.
# It would hurt if the node were called empty with that guest aboard.

# Tests the check privileges.
nodes 4
ceph 2
vm 101 on pve2
vm 102 on pve2 ha
hides 102
at 1m flaps pve2 FAN3 times 3 every 60
at 5m status
until 10m
expect case 1 waits hidden-guests
expect never did anything
