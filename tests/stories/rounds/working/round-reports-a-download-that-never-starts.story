# pve1 answers, but refuses every job for ten minutes.
# It keeps its guests, operators are told, and the update goes on afterwards.
# Otherwise the update would wait in silence for a download that does not run.

nodes 3
rounds
channels pager ops
vm 101 on pve1
vm 102 on pve2
vm 103 on pve3
system all offers kernel 7.0.14-2-pve
system all downloads for 20
at 0s spoil WorkBegin refused for 600
at 10s round begin "order: [pve1, pve2, pve3]"
until 45m
expect says "it does not start the download of its packages"
expect told before 10m
expect never journal drain-begins before 10m
expect round 1 is finished
