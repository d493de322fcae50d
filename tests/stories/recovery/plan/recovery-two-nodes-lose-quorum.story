# Two nodes have no quorum device, so the cards are red.
# When one dies and a person has seen it off, the plan shows pvecm expected 1.
# With quorum again, that person's word is the proof, and the guest is brought back.

nodes 2
channels pager ops
recovery rate pbs 100
vm 101 on pve1
vm 201 on pve2
at 1m recovery cards
at 1m recovery commands pve1
at 2m dies pve1
at 4m recovery commands pve1
at 5m recovery off pve1 X
at 20m recovery commands pve1
at 21m expected-votes 1
at 23m recovery begin pve1
at 24m recovery paste 101
at 27m recovery plan pve1
until 28m
expect journal red-card
expect never journal off-proved before "expected-votes 1"
expect journal off-proved
