# A node's reboot becomes overdue. A person skips the first date.
# The schedule takes the first window that leaves its notice, rests for a week after the skip, then reboots only that node, once.
# A skipped reboot would otherwise come back every night.

nodes 3
begins 2027-01-11T20:00:00Z
channels oncall ops
quiet-turns 1h
soak 20s
when nights UTC mon-sun 22:00-23:00
rounds
vm 101 on pve1
system pve1 reboot due since 47h
schedule "name: reboots" "reboot_due: 2d" "plan_ahead: 3h" "standing_approval: {changes: [reboot]}"
at 5m schedule show
at 3h round stop
at 5h pitlane dies for 669600
at 8d4h pitlane dies for 75600
at 9d3h schedule show
until 9d3h
expect never journal update-schedule is=reboot-overdue within 7d of "round stop"
expect did reboot 1
