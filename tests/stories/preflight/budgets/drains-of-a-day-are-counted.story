# One drain a day is allowed. A second fan fails an hour after the first node is back.
# The budget of drains in 24 hours, which counts closed cases too.
# It would hurt if a bad rule or a bad batch of fans walked pitlane through the whole cluster in a day.

nodes 4
budget drains 1
vm 101 on pve2
vm 102 on pve3
soak 10m
at 1m flaps pve2 FAN3 times 3 every 60
after case-1:handed-over 5m technician opens pve2
after case-1:handed-over 6m sensor pve2 FAN3 good
after case-1:handed-over 8m technician closes pve2
after case-1:handed-over 10m ask case 1 done "new fan"
after case-1:closed 1h flaps pve3 FAN1 times 3 every 60
until 3h
expect case 2 waits drains-today
expect journal drain-begins 1
