# pve1 dies while it is drained, and a technician gets it.
# It returns without the new kernel, so the round does not count it as done.
# Resumed, the round updates it.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
at 10s round begin "nodes: [pve1]"
after draining 2s dies pve1
after stranded 1m boots pve1
after stranded 2m30s unlock 101
after stranded 2m40s human starts 101
after handed-over 1m ask done
after closed 1m round resume
until closed
expect never journal node-done before "round resume"
