# A rolling update reboots every node, and the BMCs are read through their nodes, so every read fails during the reboot.
# The health checks: they get a new list of parts as soon as the node is back.
# It would hurt if a failure from the time of the reboot held up each node, or halted the update.

nodes 3
rounds
bmc
monitor proxmox in-band
soak 1m
vm 101 on pve1
at 2m round begin "work: reboot"
at 20m faults
until 21m
expect journal proved case=1 within 2m of did reboot
expect never journal round-halted
expect says "(faults: none)"
expect round 1 is finished
