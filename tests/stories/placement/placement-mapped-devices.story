# Four guests use a mapped GPU, a mapped USB stick, a mapped directory and the VNC clipboard.
# The verdict names what helps for each one that cannot move live.
# After a death all can start elsewhere, on a node that has their mapping; a stick that only the dead node has makes a red card.

nodes 3
recovery
mapping gpu live on pve1 pve2 pve3
mapping dongle on pve1 pve3
mapping share on pve1 pve2 pve3
mapping token on pve1
vm 101 on pve1
vm 102 on pve1
vm 103 on pve1
vm 104 on pve1 machine pc-q35-9.2
vm 105 on pve1
machine pc-q35-9.2 on pve1 pve2 pve3
give 101 hostpci0 mapping gpu
give 102 usb0 mapping dongle
give 103 virtiofs0 mapping share
give 104 vnc-clipboard
give 105 usb0 mapping token
at 1m recovery cards
at 2m ask drain pve1 yes
at 3m verdict pve1
until 4m
expect case 1 waits unmovable
expect journal red-card
expect never did anything
