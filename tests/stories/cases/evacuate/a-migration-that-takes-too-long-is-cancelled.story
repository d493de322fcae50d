# Guest 102 writes faster than the network carries, so its migration takes longer than the policy allows.
# The deadline of each migration; what is left after the cancelling is looked at, it is tried again, and then told.
# It would hurt if a drain waited in silence for a move that hurts a customer all the time.

nodes 3 gib 512
ceph 2
move-within 10m
vm 101 on pve2
vm 102 on pve2 gib 400 dirty 2000
at 1m flaps pve2 FAN3 times 3 every 60
until 45m
expect did cancel_task within 11m of migrate 102
expect case 1 waits move-fails
