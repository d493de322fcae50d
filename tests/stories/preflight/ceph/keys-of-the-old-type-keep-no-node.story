# Ceph was patched and says HEALTH_ERR until all keys are rotated; a small pool has too few placement groups, and a disk was slow last night.
# The health codes: each of them is a warning.
# It would hurt if no node could be serviced for the months that a rotation takes.

nodes 4
ceph 2
soak 2m
vm 101 on pve2 ha
at 10s health AUTH_INSECURE_SERVICE_KEY_TYPE "9 auth service entities with insecure key types"
at 10s health AUTH_INSECURE_KEYS_ALLOWED "insecure key types are allowed"
at 10s health POOL_TOO_FEW_PGS "1 pools have too few placement groups"
at 10s health BLUESTORE_SLOW_OP_ALERT "1 OSD(s) experiencing slow operations in BlueStore"
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect warned ceph-health
expect journal handed-over
