# A guest of HA has a disc in its drive that only its node has.
# The verdict: HA moves it as Proxmox does, so the guest and its disc are named, and nobody leaves.
# It would hurt if all others had left while HA tries for ever.

nodes 3
vm 101 on pve2 ha cdrom local:iso/installer.iso
vm 102 on pve2 ha
vm 103 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
at 5m status
until 6m
expect case 1 waits unmovable
expect never did anything
