# pve1 has its packages already, or does not report what it lacks. pve2 has to download them.
# pve1 is drained at once, and only pve2 is sent a download.
# Otherwise a node would wait for a job that has nothing to do, or that its script does not know.

nodes 3
rounds
channels pager ops
vm 101 on pve1
vm 102 on pve2
vm 103 on pve3
system all offers kernel 7.0.14-2-pve
system pve2 downloads for 20
at 10s round begin "order: [pve1, pve2, pve3]"
until 30m
expect journal drain-begins case=1 before 30s
expect did download 1
expect round 1 is finished
