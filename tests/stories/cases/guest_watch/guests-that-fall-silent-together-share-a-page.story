# Four VMs on two nodes fall silent at once, and a minute later two more.
# One page for each node names its guests. The later ones are added to it, and wake nobody.
# It would hurt if a stalled storage sent a page for every guest.

nodes 3
channels pager ops
vm 101 on pve2 heartbeat
vm 102 on pve2 heartbeat
vm 103 on pve2 heartbeat
vm 104 on pve2 heartbeat
vm 105 on pve2 heartbeat
vm 106 on pve2 heartbeat
at 10s ask drain pve2 yes
after handed-over 1m guest 101 panics
after handed-over 1m guest 102 panics
after handed-over 1m guest 103 panics
after handed-over 1m guest 104 panics
after handed-over 2m guest 105 panics
after handed-over 2m guest 106 panics
at 7m concerns
until 8m
expect journal trouble-after-move 6
expect paged 2
expect says "page to pager: Each of guests 101 and 103 shows no sign of life on pve1 after its move"
expect says "for an operator: Each of guests 101, 103 and 105 shows no sign of life on pve1"
