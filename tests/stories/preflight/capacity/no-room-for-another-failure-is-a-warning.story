# Five nodes have room for a drain, but not for a failure during it.
# More memory would change that.
# The verdict is YES with a warning.

nodes 5 gib 32
vm 101 on pve2 gib 16
vm 102 on pve1 ha gib 12
vm 103 on pve3 ha gib 12
vm 104 on pve4 gib 24
vm 105 on pve5 gib 24
at 1m check pve2
until 2m
expect shown yes
expect warned no-spare-for
