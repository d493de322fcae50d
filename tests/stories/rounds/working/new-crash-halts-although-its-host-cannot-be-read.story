# Ceph reports a new crash in the first soak, and the nodes' helper cannot list crashes.
# The update halts and pages.
# What was not read would otherwise count as good.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
ceph 2
at 10s round begin "first: {soak: 20m}" "order: [pve1]"
after pve1:closed 1m spoil CephCrashes refused for 3600
after pve1:closed 2m crash of osd.0 on pve1 is reported
until 40m
expect paged 1
expect did upgrade 1
