# HA manages four guests: one has a local CD image, one a strict rule for its own node, one a local hook script.
# The first two cards are red, with the remedies that the verdict gives; the third is yellow.
# The sound guest's card is green.

nodes 3
recovery
vm 101 on pve1 ha cdrom local:iso/virtio-win.iso
vm 102 on pve1 ha
vm 103 on pve1 ha hookscript
vm 104 on pve1 ha
strict licence 102 on pve1
at 1m recovery cards
until 2m
expect journal red-card guests=101
expect journal red-card guests=102
expect says "green 104"
