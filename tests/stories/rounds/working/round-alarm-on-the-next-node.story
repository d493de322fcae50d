# pve1 is next and cannot leave yet: a guest is locked. Its fan fails.
# The round gives the node up, so that the alarm gets a case with a technician.
# The round goes on after the repair.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
soak 1m
at 1s lock 101 snapshot
at 10s round begin "nodes: [pve1]"
at 1m alarm pve1 FAN3
at 2m unlock 101
after handed-over 1m clears pve1 FAN3
after handed-over 2m ask done
after case-2:closed 1m round resume
until closed
expect journal handed-over case=2
expect never did upgrade before "round resume"
expect did upgrade
