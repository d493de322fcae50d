# A node lists a firmware script whose answer was lost, and then loses the records of its jobs.
# pitlane does not send the script again, and pages an operator.
# It runs a second time only on the operator's order.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
system all script firmware "version 1"
at 10s round begin "work: script" "script: firmware" "nodes: [pve1]"
at 11s spoil WorkBegin answer-lost times 1
after handed-over 30s system pve1 forgets jobs
at 10m round again pve1
until closed
expect did script 1 before 10m
expect paged within 1m of "forgets jobs"
expect did script 2
