# pve1 serves the storage under guests of the other nodes.
# A round over all nodes is refused, with the storage and its guests.
# Without pve1 it has a plan.

nodes 3
channels oncall ops
rounds
shared tank kind nfs server 10.99.0.11 by node pve1
vm 102 on pve2
vm 103 on pve3
lies 102 on tank
lies 103 on tank
system all offers kernel 7.0.14-2-pve
at 5s round plan "soak: 1m"
at 10s round begin "soak: 1m"
at 1m round plan "except: [pve1]"
until 5m
expect round 1 is refused
expect never did anything
