# HA's first container migrates well, but HA cannot start it on the updated node, and takes it to a third.
# No task of the migration has failed, and still HA maintenance must not begin.
# Otherwise the others would follow to a node on which no container starts.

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
at 10s round begin "order: [pve1, pve2]"
after case-2:draining 26s hook 201 missing on pve1
after case-2:draining 26s hook 202 missing on pve1
after case-2:draining 26s hook 203 missing on pve1
after case-2:draining 26s hook 204 missing on pve1
after case-2:draining 26s hook 205 missing on pve1
after case-2:draining 26s hook 206 missing on pve1
after case-2:draining 26s guest 201 crashes
until 20m
expect migrate any to pve1 1 after journal node-done
expect never did maintenance_on after journal node-done
expect paged 1
