# Alarms have taken pve2 out twice within a month, and a third time is asked for.
# The bound on attempts: an alarm alone takes it out no more, and says who decides; a person still may.
# It would hurt if a machine that nobody can repair moved its customers every other day.

# Tests the check budgets.
nodes 3
ceph 2
soak 1h
channels pager mail
budget drains 10
budget attempts 2 within 30d
vm 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 10m sensor pve2 FAN3 good
after handed-over 15m technician closes pve2
after handed-over 18m ask done "cleaned"
at 5h flaps pve2 FAN3 times 3 every 60
after handed-over-2 5m technician opens pve2
after handed-over-2 10m sensor pve2 FAN3 good
after handed-over-2 15m technician closes pve2
after handed-over-2 18m ask done "cleaned"
at 10h flaps pve2 FAN3 times 3 every 60
at 10h5m status
at 10h10m ask drain pve2 yes
after handed-over-3 1m status
until 11h
expect waits attempts-spent case=3
expect never journal drain-begins case=3 before "ask drain"
expect journal drain-begins case=3
