# One node of three runs Proxmox 9, and it shall leave.
# Neither pitlane's guest nor HA's can go back to 8.4.
# The no names the version, and the remedy is to upgrade a second node.

nodes 3
node pve1 runs 8.4.14
node pve2 runs 8.4.14
vm 301 on pve3
vm 302 on pve3 ha
at 1m ask drain pve3 yes
at 2m status
at 2m verdict pve3
until 3m
expect case 1 waits no-target
expect case 1 waits ha-no-candidate
expect never did anything
