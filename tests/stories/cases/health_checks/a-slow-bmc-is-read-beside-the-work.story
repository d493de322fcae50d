# The BMC takes 80 s for a list of its parts.
# The drain waits for the first list. The repair is proved by a list that was begun after the word "done".
# Nothing else waits, and no turn takes longer.

nodes 3
ceph 1
bmc
soak 10m
vm 101 on pve2 ha
at 10s bmc pve2 takes 80
at 1m ask drain pve2 yes
after handed-over 5m technician opens pve2
after handed-over 12m technician closes pve2
after handed-over 15m ask done
until closed
expect never journal drain-begins before journal parts-listed
expect journal drain-begins
expect journal closed ending=returned
