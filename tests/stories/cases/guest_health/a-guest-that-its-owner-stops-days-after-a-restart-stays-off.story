# A node that took a guest in was restarted an hour ago; now its owner shuts the guest down.
# The watch on guests: it is not started again, and goes home as its owner left it.
# It would hurt if pitlane fought a guest's owner for the rest of the repair.

nodes 4
ceph 2
soak 2m
channels oncall ops
vm 101 on pve2
vm 102 on pve2
at 10s ask drain pve2 yes
after handed-over 5m dies pve1
after handed-over 8m boots pve1
after handed-over 1h human stops 101
after handed-over 2h ask done "ok"
until closed
expect guest 101 is stopped on pve2
expect never did start
