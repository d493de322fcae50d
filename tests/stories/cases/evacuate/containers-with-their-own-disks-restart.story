# Containers lie on storage that only their node has; one has a snapshot there.
# The plan: they restart with their disks, as the policy allows, and the one with the snapshot is named before anything stops.
# It would hurt if a container were stopped for a move that Proxmox then refuses.

nodes 3
containers restart
ct 201 on pve2 disk 8
ct 202 on pve2 disk 8 snapshot monday
at 1m flaps pve2 FAN3 times 3 every 60
at 5m status
until 6m
expect case 1 waits unmovable
expect never did anything
