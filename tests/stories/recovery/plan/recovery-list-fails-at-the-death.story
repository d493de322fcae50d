# The backup server does not answer when the node dies.
# The plan goes on with the last list, and says how old that is.
# When the server answers, the newer backup takes its place.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
at 1m backed-up 101 0s
at 2m estate store pbs hangs
at 2m dies pve2
at 4m recovery plan pve2
at 5m estate store pbs answers
at 8m recovery plan pve2
until 9m
expect says "Lost: up to 7h3m" before "pbs answers"
expect says "Lost: up to 2m" after "pbs answers"
