# The standing approval covers the kernel, and the plan is sent ahead as approved.
# Then the schedule is changed to cover only ordinary packages.
# The plan loses its approval, a person is reminded before the date, and no node is touched.

nodes 3
begins 2026-12-07T09:00:00Z
channels oncall ops
quiet-turns 30m
when nights UTC mon-sun 22:00-04:00
rounds
when any
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
schedule "every: Tuesday" "plan_ahead: 1d" "standing_approval: {changes: [packages, kernel]}"
system all publishes kernel 7.0.14-2-pve
at 14h round show
at 15h schedule configure "every: Tuesday" "plan_ahead: 1d" "standing_approval: {changes: [packages]}"
at 2d round show
until 2d1h
expect journal round-noted is=standing-approval-ended
expect journal round-noted is=still-unapproved
expect never journal drain-begins
