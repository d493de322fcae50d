# The owner deletes guest 101, which waits for its turn, and guest 103, which has left already.
# The debts: who no longer exists is owed nothing, its slot is free, and that is told.
# It would hurt if the drain waited for ever for a guest that is gone, as it did.

nodes 3 gib 256
ceph 2
soak 30m
vm 101 on pve2 gib 4
vm 102 on pve2 gib 64
vm 103 on pve2 gib 48
vm 104 on pve2 gib 48
at 1m flaps pve2 FAN3 times 3 every 60
after draining 12s human deletes 101
after handed-over 2m human deletes 103
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect journal guest-gone 2
expect journal closed ending=returned
