# A guest was started with a machine revision that only newer packages know; two nodes call themselves the same Proxmox and have older ones.
# The plan: it goes to the node that can run it.
# It would hurt if each of its moves failed at the start on the other side.

nodes 4
machine pc-q35-11.0+pve2 on pve2 pve4
vm 101 on pve2 machine pc-q35-11.0+pve2
vm 102 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
until 4m
expect guest 101 runs on pve4
expect migrate 101 1
