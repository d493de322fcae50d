# Our own clock is set back by an hour between the two looks at an empty node, and set right while the part is being proved. The members' clocks are set with it.
# Every span that is counted: what is dated in the future is looked at anew, and nobody waits an hour for it.
# It would hurt if an old answer stayed fresh for an hour, or a drain stood still.

nodes 3
ceph 2
soak 30m
channels pager mail
vm 101 on pve2 gib 8
at 0s spoil PveTasks unreachable for 300
at 1m flaps pve2 FAN3 times 3 every 60
after draining 20s clock pve1 -3600
after draining 20s clock pve2 -3600
after draining 20s clock pve3 -3600
after draining 20s our-clock -3600
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after proving 10m clock pve1 0
after proving 10m clock pve2 0
after proving 10m clock pve3 0
after proving 10m our-clock 0
after giving-back 5s clock pve1 -3600
after giving-back 5s clock pve2 -3600
after giving-back 5s clock pve3 -3600
after giving-back 5s our-clock -3600
until closed
expect journal handed-over before 5m
expect journal closed ending=returned
