# HA's first container does not start on the updated node. A person fixes the cause, and retries.
# The drain goes on, and every container comes home, also the one that HA has taken to a third node.
# Otherwise the failed trial would close the node for good.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
ct 201 on pve2 ha
ct 202 on pve2 ha
ct 203 on pve2 ha
ct 204 on pve2 ha
ct 205 on pve2 ha
ct 206 on pve2 ha
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
at 0s hook 201 missing on pve1
at 0s hook 202 missing on pve1
at 0s hook 203 missing on pve1
at 0s hook 204 missing on pve1
at 0s hook 205 missing on pve1
at 0s hook 206 missing on pve1
at 10s round begin "order: [pve1, pve2]"
at 10m hook 201 there on pve1
at 10m hook 202 there on pve1
at 10m hook 203 there on pve1
at 10m hook 204 there on pve1
at 10m hook 205 there on pve1
at 10m hook 206 there on pve1
at 11m ask retry
at 12m round resume
until 40m
expect never journal ha-moves before 11m
expect paged 1
expect round 1 is finished
expect guests as before
