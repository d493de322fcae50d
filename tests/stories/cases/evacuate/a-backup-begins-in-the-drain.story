# The nightly backup of guest 103 begins while the node is being emptied, before its turn.
# The drain: it waits for the backup's lock, says so, and moves the others meanwhile.
# It would hurt if the backup were broken off, or the move tried against the lock again and again.

nodes 3 gib 256
ceph 2
soak 30m
channels pager mail
vm 101 on pve2 gib 48
vm 102 on pve2 gib 48
vm 103 on pve2 gib 16
vm 104 on pve2 gib 48
vm 105 on pve2 gib 8
at 1m flaps pve2 FAN3 times 3 every 60
after draining 12s backup 103 900
after draining 5m status
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect never migrate 103 before 16m
expect migrate 103
expect waits guest-locked
