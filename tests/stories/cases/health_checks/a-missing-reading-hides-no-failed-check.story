# While Alertmanager does not answer for a minute, a service of the soaking node is down for half of it.
# The failed check begins the soak again, although the check before it has no result.
# Otherwise a tolerated gap would hide what was read.

nodes 3
ceph 2
soak 20m
vm 101 on pve2
at 1m ask drain pve2 yes
after handed-over 1m technician opens pve2
after handed-over 3m technician closes pve2
after handed-over 8m ask done "new fan"
after proving 5m spoil AlarmsPoll slow for 70
after proving 320s service pve2 pvestatd stops
after proving 355s service pve2 pvestatd runs
until closed
expect journal proof-begins 2
expect says "The soak has to begin again: pvestatd not running"
