# A large HA guest avoids pve3, and pve2 has no room for it. A second one on pve3 avoids pve2.
# The first gets a NO, because HA would put it on pve2. The second gets a YES, because it goes to pve1.
# It would hurt if the rule were read as a preference: the plan would name the one node that HA does not choose.

# Tests the check ha-candidates.
nodes 3
vm 101 on pve1 gib 60 ha
vm 201 on pve2 gib 99
vm 301 on pve3 gib 40 ha
avoids slow 101 on pve3
never full 301 on pve2
at 1m check pve1
at 2m check pve3
until 3m
expect shown no before 2m
expect says "it will put guest 101 on pve2"
expect shown yes after 90s
