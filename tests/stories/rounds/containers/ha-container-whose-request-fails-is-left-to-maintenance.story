# Proxmox refuses every request to move HA's first container to the updated node.
# After a few tries pitlane begins HA maintenance, which moves it.
# Otherwise a trial that cannot be made would hold up the update.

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
after case-1:closed 0s spoil PveMigrate refused times 3
until 40m
expect journal ha-moves guest=201
expect round 1 is finished
expect guests as before
