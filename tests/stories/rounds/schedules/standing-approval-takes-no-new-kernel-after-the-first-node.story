# Under a standing approval, the first node gets one kernel.
# While it is watched, a newer kernel and a newer openssl appear.
# The other nodes would run a kernel that nobody has tried, so a person is asked.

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
schedule "every: Tuesday" "plan_ahead: 1d" "soak: 20s" "first: {soak: 1h}" "standing_approval: {changes: [packages, kernel]}"
system all publishes kernel 7.0.14-2-pve
at 1d13h40m system all offers openssl 3.5.4-1
at 1d13h50m system all offers kernel 7.0.14-3-pve
at 1d15h round show
until 1d15h1m
expect waits round-approval after "offers kernel"
expect did upgrade 1
