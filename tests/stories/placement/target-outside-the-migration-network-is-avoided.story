# The emptiest node has no address in the migration network.
# The guest goes to another node at the first try.
# It would hurt if the drain tried a migration that must fail.

nodes 3
soak 2m
vm 101 on pve1
vm 301 on pve3 gib 16
migration-network on pve1 pve3
at 1m ask drain pve1 yes
after handed-over 2m ask done
until closed
expect never migrate 101 to pve2
expect migrate 101 to pve3 1
