# A fan stops once, pitlane restarts twice, and the fan stops twice more while pitlane is down.
# The stored position in the log: three stops count as three.
# It would hurt if a restart counted an entry again, or skipped those written meanwhile.

nodes 3
ceph 2
bmc
monitor proxmox bmc
soak 1m
vm 101 on pve2 ha
vm 102 on pve2
mode observe
at 2m30s hardware pve2 fan FAN3 stopped 1 times
at 5m restart
at 8m faults
at 9m pitlane dies for 600
at 12m hardware pve2 fan FAN3 stopped 2 times
at 20m faults
until 20m
expect journal flapping episodes=3 after 19m
