# The check passes on the first node, and fails there when the next window opens a day later.
# The old pass does not count. The round halts after its time limit, again after resume, and goes on after skip.
# Otherwise a node would leave on the strength of yesterday's answer.

nodes 3
begins 2026-12-07T22:00:00Z
channels oncall ops
quiet-turns 10m
when nights UTC mon-sun 22:00-23:00
rounds
when any
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
system all check storage "drbdsetup events2 --now"
at 10s round begin "nodes: [pve1, pve2]" "when: nights" "first: {soak: 2h}" "check: storage" "check_within: 10m"
at 12h system pve1 checks fail
at 24h15m round show
at 24h15m round resume
at 24h30m round skip pve1
until closed
expect journal round-halted 2
expect never journal drain-begins case=2 before "round skip"
expect journal drain-begins case=2
