# pitlane dies for a day while a node installs, and people bring the guest back.
# After a person resumes the update, the node is drained again and reboots.
# It would hurt if the update stuck on a guest that it had planned to move.

nodes 3
channels oncall ops
rounds
soak 1m
vm 101 on pve1
system all offers kernel 7.0.14-2-pve
at 10s round begin "nodes: [pve1]"
after handed-over 20s pitlane dies for 72000
at 1h human moves 101 to pve1
at 20h30m round resume
until closed
expect never did migrate after 1h before "round resume"
expect did upgrade 1
expect did reboot 1
expect guest 101 runs on pve1
