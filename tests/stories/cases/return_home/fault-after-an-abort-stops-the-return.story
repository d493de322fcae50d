# A power supply fails after a drain was aborted.
# No guest returns, and the repair needs its own approval. A second abort covers the fault.
# It would hurt if guests returned to a fault that nobody has accepted.

nodes 3
action drain for psu
mode approve
channels pager ops
vm 101 on pve2 ha
vm 102 on pve2
at 1m ask drain pve2 yes
at 5m ask abort "not today"
at 6m alarm pve2 psu:PS1
at 6m10s ask hands-off
at 20m ask abort "it has two"
at 21m ask hands-off
until 35m
expect never migrate any to pve2 before 20m
expect journal drain-begins 1
expect guests as before
expect nothing held
