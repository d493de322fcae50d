# pve1 has two votes of three, so only its death costs quorum.
# With even votes and a quorum device every card is green.
# When the quorum device is away, every card is red.

nodes 2
recovery rate pbs 100
votes pve1 2
vm 101 on pve1
vm 201 on pve2 ha
vm 202 on pve2
at 1m recovery cards
at 2m votes pve1 1
at 2m qdevice 1
at 20m recovery cards
at 21m qdevice is away
at 40m recovery cards
until 41m
expect journal red-card guests=101 before 2m
expect never journal red-card guests=202 before "qdevice is away"
expect journal red-card guests=202
