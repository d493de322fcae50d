# HA moves a container to a newer node, where it gets an identity that its home node cannot keep.
# Maintenance mode stays on until the home node is updated, and a person is paged.
# It would hurt if HA kept trying a migration that Proxmox refuses.

nodes 3
channels pager ops
soak 10s
containers restart
node pve1 runs 9.2.33
node pve2 runs 9.2.33
ct 301 on pve3 ha
at 1m ask drain pve3 yes
at 4m ask case 1 done
at 8m node pve3 runs 9.2.33
until 16m
expect says "page to pager: the return to pve3 waits" before 8m
expect never did maintenance_off before 8m
expect guest 301 runs on pve3
