# Proxmox lists a storage as available, and a person calls it lost.
# A name that does not exist is refused.
# Closing the recovery takes the mistake back.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
at 2m recovery begin pve2
at 3m recovery begin pve2 tank
at 4m recovery begin pve2 local-lvm
at 5m recovery plan pve2
at 6m recovery close pve2
at 7m ask abort mistake
at 9m recovery home pve2
until 10m
expect request 2 refused
expect journal outage-closed
expect guests as before
