# The cluster's list leaves a guest out for half a minute, once on the way out and once on the way home; its node knows it all the time.
# The debts: nobody is forgotten because a list is short; only who is in no member's own list, look after look, no longer exists.
# It would hurt if the guest never came home because of one half answer.

nodes 3 gib 256
ceph 2
soak 30m
vm 101 on pve2 gib 4
vm 102 on pve2 gib 48
at 1m flaps pve2 FAN3 times 3 every 60
after draining 20s unlisted 101
after draining 50s listed 101
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after giving-back 15s unlisted 102
after giving-back 55s listed 102
until closed
expect never journal guest-gone
expect guests as before
