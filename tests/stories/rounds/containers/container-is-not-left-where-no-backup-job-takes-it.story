# An update leaves the containers, but the backup job takes guests only on the second node.
# Its container comes home.
# Otherwise it would never be backed up again.

nodes 2
qdevice 1
rounds
vm 101 on pve1
vm 201 on pve2
ct 202 on pve2
job only pve2
job nightly planned 22:10
system all offers kernel 7.0.14-2-pve
at 10s round begin "leave_containers: true"
until 30m
expect journal not-left guest=202
expect round 1 is finished
expect guests as before
