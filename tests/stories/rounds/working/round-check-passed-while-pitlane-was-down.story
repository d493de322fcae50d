# pitlane dies right after it has started the check, which passes; then the storage breaks.
# An hour later the old result does not count, and the time limit starts anew.
# Otherwise the node would leave on a result of unknown age.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
system all check storage "drbdsetup events2 --now"
at 10s round begin "nodes: [pve1]" "check: storage" "check_within: 10m"
after preparing 4s pitlane dies for 3600
at 10m system pve1 checks fail for 53m
until closed
expect never journal drain-begins before 63m
expect journal drain-begins
expect never journal round-halted
