# The second node has its guests after two minutes, and loses its time service while the third is empty.
# pitlane pages once, and gives the third its guests back without installing. After the repair it goes on.
# Otherwise the bad update would reach a further node, or a small cluster would be left with one sound node.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
at 10s round begin "soak: unset" "order: [pve1, pve2]"
after pve3:handed-over 10s service pve2 chrony stops
at 39m round show
at 40m service pve2 chrony runs
at 41m round resume
until 60m
expect paged 1
expect journal round-halted 1
expect migrate 301 to pve3 before 39m
expect never did upgrade on=pve3 before 41m
expect round 1 is finished
expect guests as before
