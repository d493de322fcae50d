# HA's worker does not start after the first reboot of a rolling update.
# The update halts, and an operator is paged.
# The guests return when the worker runs.

nodes 3
channels oncall ops
rounds
vm 101 on pve1 ha
system all offers kernel 7.0.14-2-pve
at-boot service pve1 pve-ha-lrm stops
at 10s round begin "nodes: [pve1]"
at 12m service pve1 pve-ha-lrm runs
at 18m round resume
until closed
expect never journal proved before "pve-ha-lrm runs"
expect never migrate any to pve1 before "pve-ha-lrm runs"
expect paged about node-differs
expect journal round-halted
