# A node dies, its guest is restored elsewhere, the technician reports damage, and the node boots again.
# The plan: it has no command that moves the guest back, and the node stays out, until the report is answered.
# It would hurt if the recovery plan sent the guests back to a damaged machine.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2
at 2m dies pve2
at 5m recovery begin pve2
at 5m recovery off pve2 X
at 6m recovery paste 101
at 12m ask report more-damage "water in the case"
at 13m boots pve2
at 17m recovery commands pve2
at 18m ask go-on "It is dry"
at 19m recovery commands pve2
until 20m
expect never says "qm migrate 101 pve2" before "ask go-on"
