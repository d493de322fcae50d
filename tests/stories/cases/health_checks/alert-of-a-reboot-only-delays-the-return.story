# An alert begins while a rolling update reboots its node, and the node is skipped.
# The alert is confirmed, but ends a few minutes after the node is back.
# The guest returns then, and the case becomes no repair.

nodes 3
action drain for psu
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
system all offers kernel 7.0.14-2-pve
mode approve
system pve1 boots in 240
at 10s round begin "nodes: [pve1]"
after handed-over 3m alarm pve1 psu:PS1
after handed-over 4m round skip pve1
at 10m clears pve1 psu:PS1
until 15m
expect never migrate 101 to pve1 before 10m
expect guest 101 runs on pve1
