# noout is asked for and never seen; then our own clock is set back by an hour, and the case is called off. The members' clocks are set with it.
# Debts that were never seen: they wait as long as a command may still take effect, and not as long as the clock was set back.
# It would hurt if a case that took nothing stood open for an hour.

nodes 3
ceph 2
vm 101 on pve2 gib 8
at 1m spoil CephNoout slow times 20
at 1m flaps pve2 FAN3 times 3 every 60
after draining 25s clock pve1 -3600
after draining 25s clock pve2 -3600
after draining 25s clock pve3 -3600
after draining 25s our-clock -3600
after draining 40s ask abort "not today"
until closed
expect journal closed ending=aborted within 2m of "ask abort"
