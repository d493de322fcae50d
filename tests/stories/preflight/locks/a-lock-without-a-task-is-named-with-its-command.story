# A backup died with its process and left its lock.
# The verdict: no task holds the lock, and the command that frees the guest is there.
# It would hurt if people were told to wait for an end that never comes.

nodes 3
vm 101 on pve2 lock backup
vm 102 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
at 5m status
until 6m
expect case 1 waits lock-left-behind
expect never did anything
