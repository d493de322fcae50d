# One drain a day is allowed. A person drains a node, and a fan of another fails afterwards.
# The daily limit, which does not count the person's drain.
# It would hurt if routine work kept a faulty node from being drained.

nodes 4
budget drains 1
soak 10s
vm 101 on pve2
vm 102 on pve3
at 1m ask drain pve2 yes
after case-1:handed-over 1m ask case 1 done
after case-1:closed 5m flaps pve3 FAN1 times 3 every 60
until 1h
expect journal drain-begins 2
