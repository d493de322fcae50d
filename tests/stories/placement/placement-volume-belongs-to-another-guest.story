# A Kubernetes worker has a local volume of the CSI plugin, which guest 9999 owns.
# Proxmox would refuse that only in the migration's task.
# The verdict is no, and names the volume.

nodes 3
vm 101 on pve1
give 101 volume-of 9999
at 1m ask drain pve1 yes
at 2m status
until 3m
expect case 1 waits unmovable
expect never did anything
