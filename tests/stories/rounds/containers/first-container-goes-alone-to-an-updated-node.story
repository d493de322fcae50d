# The first node has only a VM, and after its update no container starts there. The next node has six.
# One container tries it, and the update halts.
# Otherwise several would be off at once.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
ct 201 on pve2
ct 202 on pve2
ct 203 on pve2
ct 204 on pve2
ct 205 on pve2
ct 206 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
at 0s hook 201 missing on pve1
at 0s hook 202 missing on pve1
at 0s hook 203 missing on pve1
at 0s hook 204 missing on pve1
at 0s hook 205 missing on pve1
at 0s hook 206 missing on pve1
at 10s round begin "order: [pve1, pve2]"
until 20m
expect migrate any to pve1 1 after journal node-done
expect journal round-halted
expect paged 1
expect told about round/ 1
expect did upgrade 1
