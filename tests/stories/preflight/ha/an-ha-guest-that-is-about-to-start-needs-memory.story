# An HA guest is stopped for the moment, and HA will start it again.
# The other nodes have few guests, but their memory is in use.
# The verdict counts the guest's memory as if it ran, and says no.

nodes 3 gib 64
vm 101 on pve1 gib 14 ha
node pve2 uses 56
node pve3 uses 56
at 58s hook 101 missing on pve1
at 60s human stops 101
at 62s lock 101 backup
at 2m unlock 101
at 2m hook 101 there on pve1
at 2m check pve1
until 3m
expect shown no
expect says "which has no room"
