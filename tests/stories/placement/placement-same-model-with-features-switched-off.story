# Three equal processors, but microcode has switched TSX off on the emptiest node.
# A guest with cpu: host is not sent there.
# It goes to the fuller node, which has all that it sees.

nodes 3
node pve1 flags +hle +rtm
node pve3 flags +hle +rtm
vm 101 on pve1
vm 301 on pve3 gib 32
cpu host 101
at 1m ask drain pve1 yes
until 4m
expect never migrate 101 to pve2
expect guest 101 runs on pve3
