# While the technician works, the clock of pitlane's own machine is set forward by an hour. Everybody else's is right.
# The check of the node's clock: it is compared with the members' time, and no work order is reopened.
# It would hurt if a technician were sent back to a machine that is well.

nodes 4
ceph 2
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
at 1m ask drain pve2 yes
after handed-over 5m technician opens pve2
after handed-over 10m our-clock 3600
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after handed-over 2h our-clock 0
until closed
expect never did reopen_work_order
expect journal closed ending=returned before "our-clock 0"
