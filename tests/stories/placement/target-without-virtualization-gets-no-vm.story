# The emptiest node has hardware virtualization switched off.
# The virtual machine goes to another node at the first try.
# It would hurt if the drain tried a migration that must fail.

nodes 3
soak 2m
vm 101 on pve1
vm 301 on pve3 gib 16
virtualization pve2 off
at 1m ask drain pve1 yes
after handed-over 2m ask done
until closed
expect never migrate 101 to pve2
expect migrate 101 to pve3 1
