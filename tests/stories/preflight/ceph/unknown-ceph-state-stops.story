# Ceph does not answer when the fault is believed; later it answers with a code that nobody has judged.
# The verdict: unknown is no, and a code outside the benign list is no; both clear up by themselves.
# It would hurt if silence were read as health.

# Tests the check ceph-health.
nodes 3
ceph 2
vm 101 on pve2 ha
at 30s spoil CephLook unreachable for 300
at 1m flaps pve2 FAN3 times 3 every 60
at 5m health SLOW_OPS "12 slow ops, oldest one blocked for 93 sec"
at 9m health SLOW_OPS gone
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect waits cannot-see
expect never journal drain-begins before "SLOW_OPS gone"
expect journal drain-begins
