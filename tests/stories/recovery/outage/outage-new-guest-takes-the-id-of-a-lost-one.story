# A new guest starts under the ID of one that is being recovered.
# The lost guest counts as left out, and its owner learns that it is still down.
# It would hurt if another guest were taken for the recovered one.

nodes 3
channels pager ops
recovery rate pbs 200
vm 101 on pve2
customer acme owns 101
at 2m dies pve2
at 6m recovery begin pve2
at 6m recovery off pve2 X
at 8m recovery paste 101
at 8m replaced 101 by stranger
at 12m recovery plan pve2
until 13m
expect says "[skipped] 101"
expect says "A server of yours is still down"
