# The case of a short alarm is called off while pitlane is paused, so it stays open.
# The node's verdict meanwhile.
# It would hurt if it said no for an alarm that nobody acts on, and advised a drain that is refused.

nodes 3
alertmanagers 1
vm 101 on pve1
at 10s alarm pve1 FAN3
at 13s clears pve1 FAN3
at 1m ask pause drill
at 2m ask abort later
at 3m check pve1
at 4m ask resume
until closed
expect shown yes
expect never did anything
