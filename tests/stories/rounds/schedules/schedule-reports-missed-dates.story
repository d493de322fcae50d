# Four windows pass while pitlane is down, is paused, only observes, and while the calendar is closed.
# Each date is reported once with its cause, none is made up, and the window that was open when the schedules were new is not reported.
# An update would otherwise begin in working hours, or nobody would learn that the cluster is unpatched.

nodes 3
begins 2027-01-11T22:10:00Z
channels oncall ops
quiet-turns 5m
when nights UTC mon-sun 22:00-22:30
closed 2027-01-15 "change freeze"
rounds
vm 101 on pve1
system all offers openssl 3.5.4-1
schedule "name: mon" "every: Monday" "plan_ahead: 5m" "standing_approval: {changes: [packages]}"
schedule "name: tue" "every: second Tuesday" "plan_ahead: 5m" "standing_approval: {changes: [packages]}"
schedule "name: wed" "every: second Wednesday" "plan_ahead: 5m" "standing_approval: {changes: [packages]}"
schedule "name: thu" "every: second Thursday" "plan_ahead: 5m" "standing_approval: {changes: [packages]}"
schedule "name: fri" "every: third Friday" "plan_ahead: 5m" "standing_approval: {changes: [packages]}"
at 25m pitlane dies for 170040
at 1d23h40m ask pause audit
at 2d25m ask resume
at 2d30m pitlane dies for 83400
at 2d23h40m mode observe
at 3d25m mode act
at 3d30m pitlane dies for 9000
at 3d3h5m restart
at 3d3h10m schedule show
until 3d3h10m
expect journal update-schedule is=missed 3
expect journal update-schedule is=no-window 1
expect rounds 0
