# A spare is switched on and runs a guest.
# Then it dies.
# It counts as out, also when Proxmox has forgotten that the guest ran.

nodes 5
spare pve5
recovery rate pbs 100
vm 101 on pve1
vm 105 on pve5
at 2m dies pve5
at 10m ask drain pve1 yes
at 11m status
until 12m
expect case 1 waits nodes-out
expect never did anything
