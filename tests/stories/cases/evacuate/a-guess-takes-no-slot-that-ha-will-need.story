# A site's first drain has two guests under HA and three small ones. No migration has been measured yet.
# One guest leaves at once, and two slots stay free for HA, although the small ones might be gone before it begins.
# It would hurt if five migrations shared a network for which the site allows three.

nodes 3 gib 128
vm 101 on pve2 gib 1 ha
vm 102 on pve2 gib 1 ha
vm 103 on pve2 gib 1
vm 104 on pve2 gib 1
vm 105 on pve2 gib 1
at 1m ask drain pve2 yes
until 5m
expect journal leaves 1 within 3s of journal drain-begins
expect case 1 is handed-over
