# pve1 is done, and crashes while pve2 is drained.
# pve2 does not get that kernel, also when pve1 is back.
# It gets its guest back before a person stops the round.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
at 10s round begin "nodes: [pve1, pve2]"
after case-2:handed-over 0s spoil WorkLook unreachable for 30
after case-2:handed-over 0s dies pve1
after case-2:handed-over 20s boots pve1
at 12m round stop
until closed
expect never did upgrade on=pve2
expect never did reboot on=pve2
expect paged 1
