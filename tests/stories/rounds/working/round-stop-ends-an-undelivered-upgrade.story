# The call that would begin the upgrade of a drained node does not get through.
# The rolling update is stopped, and then SSH works again.
# The job is not sent again, and the guest returns.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
system all offers kernel 7.0.14-2-pve
at 10s round begin "nodes: [pve1]"
at 11s spoil WorkBegin unreachable for 200
after handed-over 1m round stop
until closed
expect never did upgrade
expect round 1 is stopped
