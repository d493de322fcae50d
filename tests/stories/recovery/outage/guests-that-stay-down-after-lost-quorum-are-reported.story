# Two of three nodes lose power, so the cluster has no quorum. They boot again, and their guests do not start by themselves.
# After "has quorum again", the operator is paged for each node whose guest stays down.
# It would hurt if the good news were the last word while guests are down.

nodes 3
recovery rate pbs 200
channels pager ops
vm 101 on pve2 gib 2 noboot
vm 102 on pve3 gib 2 noboot
at 0s system all boots in 30
at 100s dies pve2
at 100s dies pve3
at 4m boots pve2
at 4m boots pve3
at 9m node-state pve2
at 10m human starts 101
at 10m human starts 102
until 12m
expect says "pve2 is back: 1 guest down"
expect says "pve3 is back: 1 guest down"
expect never did anything
