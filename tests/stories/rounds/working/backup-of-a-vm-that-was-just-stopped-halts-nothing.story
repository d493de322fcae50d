# On a finished node, an owner stops a VM just before its backup starts it paused. Later another VM is shut down from inside.
# The end of the backup is no crash, so only one stop is unexplained, and the update goes on.
# It would hurt if a nightly backup halted the update and paged somebody.

nodes 3
channels pager ops
rounds
system all offers kernel 7.0.14-2-pve
vm 101 on pve1
vm 102 on pve1
at 1m round begin "order: [pve1]" "soak: unset" "first: {soak: 1500s}"
after pve1:closed 900s human stops 102
after pve1:closed 910s backup 102 90
after pve1:closed 1100s guest 101 crashes
until 70m
expect never journal round-halted
expect never paged
expect round 1 is finished
