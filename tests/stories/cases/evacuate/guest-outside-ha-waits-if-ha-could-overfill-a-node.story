# HA is predicted to send its large guest to pve1, which has room only for that. The other guest is planned for pve3.
# It waits until HA has chosen, because HA counts guests, and ignores memory.
# It would hurt if an early move changed HA's choice to a node that cannot hold both.

nodes 3 gib 64
vm 101 on pve2 gib 30 ha
vm 102 on pve2 gib 26
vm 110 on pve1 gib 20
vm 130 on pve3 gib 20
at 1m ask drain pve2 yes
after handed-over 1m ask done
until closed
expect never journal leaves before journal ha-moves
expect migrate 101 to pve1
expect guests as before
