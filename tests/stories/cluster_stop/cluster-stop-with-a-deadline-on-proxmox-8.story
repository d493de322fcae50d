# Proxmox VE 8 cannot disarm HA, but a deadline does not wait for a person.
# HA itself stops its guests, and all nodes go off at once, so that none is fenced.
# After the cold start HA has no manager for two minutes. pitlane waits for it, and pages nobody.

nodes 3
channels oncall ops
cluster-stop allowed
processor pve1 runs 8.4.1
processor pve2 runs 8.4.1
processor pve3 runs 8.4.1
vm 101 on pve1 ha
vm 102 on pve2 ha
vm 103 on pve3 noboot
at 10s ask cluster stop within 8m
after cluster-stopped 5m power returns
after cluster-stopped 6m ask cluster start
until closed
expect never did disarm_ha
expect did node_shutdown 3 within 1s of did node_shutdown
expect journal all-nodes-off within 8m of "ask cluster stop"
expect never paged
expect never migrate any
expect guests as before
