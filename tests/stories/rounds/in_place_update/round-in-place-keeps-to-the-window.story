# The window closes during the first node's installation.
# That node is finished, and the second waits for the next window.
# A harmless package is still a change, which must not come in office hours.

nodes 3
begins 2026-12-07T22:00:00Z
channels oncall ops
quiet-turns 10m
when nights UTC mon-sun 22:00-22:17
rounds
when any
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers openssl 3.5.4-1
system pve1 works for 900
at 10s round begin "in_place: true" "nodes: [pve1, pve2]" "when: nights"
at 1h round show
until closed
expect never did installation on=pve2 before 24h
expect did installation on=pve2
