# A guest moves to another node, which is then drained too, and there the guest is shut down on request.
# The notification of the hand-over names it. The harness fails any story in which a moved guest is off and no notification names it.
# It would hurt if a guest were off for hours, and only the person who typed the command knew.

nodes 5
channels pager ops
budget nodes 2
vm 101 on pve1 gib 8
vm 201 on pve2 gib 14
vm 401 on pve4 gib 8
vm 501 on pve5 gib 8
at 1m ask drain pve2 yes
at 4m ask drain pve3 yes shut-down 201
until 15m
expect guest 201 is stopped on pve3
expect told about handed-over 2
expect never paged
