# Two people have the same block, and the first has moved the guest's file.
# The second block ends at the move, and a second "begin" is refused.
# One guest, one start.

nodes 3
channels pager ops
recovery
vm 101 on pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery begin pve2
at 6m recovery begin pve2
at 7m recovery copy 101
at 8m recovery paste 101 keeps
at 8m5s recovery paste 101
until 10m
expect request 3 refused
expect journal guest-recovered 1
expect guest 101 runs on pve1
