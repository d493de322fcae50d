# Somebody clears the event log. Later a fan stops, and the new entries have the ids of the old ones.
# The position in the log: clearing raises nothing, and every new entry counts once.
# It would hurt if the clearing raised an alert, or the entries after it were skipped.

nodes 3
ceph 2
bmc
monitor proxmox bmc
short-waits
soak 1m
vm 101 on pve2 ha
vm 102 on pve2
at 0s hardware pve2 fan FAN1 stopped 4 times
at 2m hardware pve2 log is cleared
at 5m faults
at 5m30s hardware pve2 fan FAN3 stopped 1 times
at 8m30s hardware pve2 log is cleared
at 8m30s hardware pve2 fan FAN3 stopped 1 times
at 11m faults
until closed
expect never journal alarm-opened before "FAN3 stopped"
expect journal alarm-opened
expect never did anything
