# The installation takes more than twice the time of a reboot.
# A person is called, and the round halts. Nothing ends the job.
# It ends well in the end, and the node is finished.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
system pve1 works for 400
at 10s round begin "nodes: [pve1]" "back_within: 2m"
after closed 1m round resume
until closed
expect paged about work-hangs
expect did upgrade 1
expect round 1 is finished
