# One node lacks the check and one has another; later a check changes after the approval.
# The plan is refused, and the changed script is not run until the approved one is back.
# Otherwise root would run a script that nobody approved.

nodes 4
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
system all offers kernel 7.0.14-2-pve
system all check storage "drbdsetup events2 --now"
system pve2 lacks check storage
system pve3 check storage "exit 0"
at 10s round plan "order: [pve1]" "check: storage"
at 20s system all check storage "drbdsetup events2 --now"
at 30s round start "nodes: [pve1, pve2]" "check: storage"
at 1m system pve1 check storage "exit 0"
at 1m round approve
at 5m system pve1 check storage "drbdsetup events2 --now"
at 6m round resume
until closed
expect never did check before 5m
expect did check
expect round 1 is finished
