# Three equal nodes are updated with the default soak.
# Only the first stays empty for ten minutes. The third is installed when the second has been healthy for ten.
# Otherwise every node would stand empty while nothing is learned.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
at 10s round begin "soak: unset" "order: [pve1, pve2]"
until 50m
expect round 1 is finished
expect journal proof-begins soak=10m 1
expect journal proof-begins soak=2m 2
expect migrate any from pve3 within 4m of journal proof-begins case=2
expect never did upgrade on=pve3 within 10m of journal proof-begins case=2
expect guests as before
