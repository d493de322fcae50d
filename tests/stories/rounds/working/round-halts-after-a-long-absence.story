# pitlane dies for a day as a rolling update drains its first node.
# The update halts, and goes on when a person resumes it.
# It would hurt if nodes were rebooted in the middle of the next working day.

nodes 3
channels oncall ops
rounds
soak 1m
vm 101 on pve1
vm 201 on pve2
system all offers kernel 7.0.14-2-pve
at 10s round begin "nodes: [pve1, pve2]"
after draining 5s pitlane dies for 72000
at 1h human moves 101 to pve1
at 20h30m round resume
until 22h
expect journal round-halted 1
expect never did upgrade before "round resume"
expect did reboot 2
expect never did migrate after 1h before "round resume"
expect journal drain-begins case=1 2
