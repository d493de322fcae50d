# Whoever asks with a yes agrees to the plan, whatever it turns out to be. Where two are wanted, that is the first of them.
# Saying it again as an approval does not make two of one person.
# The node stays until somebody else has read the plan.

nodes 3
mode approve
second-person
vm 102 on pve2
at 1m ask by alice drain pve2 yes
at 5m ask by alice approve
at 10m ask by bob approve
until 20m
expect request 2 refused
expect never journal drain-begins before "bob approve"
expect journal drain-begins
