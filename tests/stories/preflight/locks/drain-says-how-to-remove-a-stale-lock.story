# During a drain, a guest gets a backup's lock, but no task runs.
# The drain waits, and knows that waiting will not remove the lock.
# It goes on when a person has unlocked the guest.

nodes 3 gib 256
ceph 2
vm 101 on pve2 gib 48
vm 102 on pve2 gib 48
vm 103 on pve2 gib 16
vm 104 on pve2 gib 48
vm 105 on pve2 gib 8
at 1m flaps pve2 FAN3 times 3 every 60
after draining 12s lock 103 backup
after draining 5m unlock 103
until 20m
expect waits guest-locked has_no_task=true
expect migrate 103 after "unlock 103"
