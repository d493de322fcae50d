# A node accepts a firmware script, and loses its record before pitlane reads the list.
# The node's answer proves that the script has begun.
# pitlane does not send it again, and pages an operator.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
system all script firmware "version 1"
at 10s round begin "work: script" "script: firmware" "nodes: [pve1]"
after handed-over 3s system pve1 forgets jobs
until 10m
expect did script 1
expect paged within 1m of "forgets jobs"
