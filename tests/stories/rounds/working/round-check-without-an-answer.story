# The check hangs on the first node, and SSH fails after the second node's work.
# No answer counts as no: the round goes on only after a person skips the one, and the other answers again.
# Otherwise a silent check would count as a pass.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
system all check storage "drbdsetup events2 --now"
system pve1 checks hang
at 10s round begin "nodes: [pve1, pve2, pve3]" "check: storage" "check_within: 10m"
at 4m round show
at 12m round skip pve1
after case-2:closed 0s spoil WorkLook refused for 720
after case-2:closed 13m round resume
until closed
expect never did upgrade on=pve1
expect never did upgrade on=pve3 before "round resume"
expect did upgrade on=pve3
