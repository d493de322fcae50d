# A power supply fails on the node that a rolling update drains, and then the update is stopped.
# The update ends, and its case waits for the approval of the repair.
# It would hurt if the guest returned to the faulty node.

nodes 3
action drain for psu
mode approve
rounds
vm 201 on pve2 gib 24
system all offers kernel 7.0.14-2-pve
at 1m round begin "nodes: [pve2]"
after draining 15s ask pause "a look"
at 4m alarm pve2 psu:PS1
at 11m round stop
at 12m ask resume
until 18m
expect never migrate 201 to pve2
expect round 1 is stopped
expect case 1 is preparing
