# Ceph is HEALTH_WARN because a daemon crashed last week and a pool was never scrubbed in time.
# The health codes: what is on the benign list does not stop a drain, whatever the level says.
# It would hurt if a cluster that is never quite green could never be serviced.

nodes 3
ceph 2
vm 101 on pve2 ha
at 10s health RECENT_CRASH "1 daemons have recently crashed"
at 10s health PG_NOT_SCRUBBED "3 pgs not scrubbed in time"
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect never waits ceph-health
expect journal handed-over
