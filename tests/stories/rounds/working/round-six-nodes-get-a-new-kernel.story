# Six nodes with Ceph and HA get a new kernel, after one approval.
# Never two are out, the daily budget of two drains does not count, and guests come home after each node.
# The report says what each guest went through.

nodes 6
ceph 1
channels oncall ops
rounds
vm 101 on pve1 ha
vm 201 on pve2
vm 301 on pve3 ha
vm 401 on pve4
vm 501 on pve5 ha
vm 601 on pve6
vm 102 on pve1
system all offers kernel 7.0.14-2-pve
at 5s round plan "order: [pve3]" "first: {soak: 30m}"
at 10s round start "order: [pve3]" "first: {soak: 30m}"
at 2m round approve
after case-3:proving 15s round show
after case-6:closed 1m round report
until closed
expect did reboot 6
expect journal round-approved 1
expect round 1 is finished
