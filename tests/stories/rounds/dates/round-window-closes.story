# The installation on pve1 is slow, and the window closes while the node is out.
# It is brought to its end.
# A window of 17 minutes was too short for it, so pve2 passes those over and waits for the long one.

nodes 3
begins 2026-12-07T22:00:00Z
channels oncall ops
quiet-turns 10m
when nights UTC mon-sun 22:00-22:17
also-open 2026-12-09 03:00-05:00
rounds
when any
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
system pve1 works for 900
at 10s round begin "nodes: [pve1, pve2]" "when: nights"
at 1h round show
until closed
expect journal node-done node=pve1 before 1h
expect never journal drain-begins case=2 before 29h
expect journal drain-begins case=2
