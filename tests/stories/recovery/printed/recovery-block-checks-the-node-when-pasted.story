# The blocks of a move and of a restore are copied.
# Then other work fills the memory of the remaining nodes.
# Each block checks its node when it is pasted, and stops before it takes the guest from the dead node.

nodes 3 gib 64
channels pager ops
recovery rate pbs 200
vm 102 on pve2 gib 16
vm 103 on pve2 gib 16 disk 8
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery copy 102
at 6m recovery copy 103
at 7m node pve1 uses 52
at 7m node pve3 uses 52
at 7m recovery paste 102
at 7m recovery paste 103
until 8m
expect says "block for 102: STOPPED"
expect says "block for 103: STOPPED"
