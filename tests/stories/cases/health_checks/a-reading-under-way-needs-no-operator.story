# The work is cancelled after the hand-over, and the BMC takes 80 s for the next list of its parts.
# Until the list is there, the case waits by itself.
# It would hurt if an operator were asked to put a part back, or to accept a difference that nobody has seen.

nodes 3
bmc
channels pager ops
short-waits
vm 101 on pve2
at 10s bmc pve2 takes 80
at 1m ask drain pve2 yes
after handed-over 5m ask abort "no spare part"
after handed-over 5m ask hands-off
after handed-over 5m30s concerns
until closed
expect says "pitlane is reading the BMC"
expect says "concern Work for pitlane"
expect never paged
