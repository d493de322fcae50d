# A schedule reboots a node whose reboot is overdue, and afterwards the node still reports the same reboot as due.
# The schedule chooses no further date for that node, even a week later, but does for another one.
# The node would otherwise be drained and rebooted again and again.

nodes 3
begins 2027-01-11T21:00:00Z
channels oncall ops
quiet-turns 1h
soak 20s
when nights UTC mon-sun 22:00-23:00
rounds
system pve1 reboot due since 3d
schedule "name: reboots" "reboot_due: 1h" "plan_ahead: 0s" "standing_approval: {changes: [reboot]}"
after closed 1m system pve1 reboot due since 3d
at 5h pitlane dies for 604800
at 7d8h system pve2 reboot due since 3d
until 7d11h
expect did reboot 1
expect journal update-schedule is=reboot-overdue 1 before "pve2 reboot due"
expect rounds 2
