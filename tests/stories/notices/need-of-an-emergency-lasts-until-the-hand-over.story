# A power supply fails a month before planned work, so the node is drained at once, and the operator is paged.
# The overview shows that page while the guests move, and drops it at the hand-over.
# It would hurt if the person who was woken read that nobody is needed.

nodes 3
action drain for psu
channels pager ops
vm 201 on pve2 gib 8
short-waits
at 1m ask plan pve2 in 30d for 1h yes
at 2m alarm pve2 psu:PS2
after draining 1s concerns
after handed-over 1m concerns
until 10m
expect paged about before-the-date 1
expect says "concern Overdue for an operator: pve2: psu PS2" before journal handed-over
expect never says "concern Overdue" after journal handed-over
