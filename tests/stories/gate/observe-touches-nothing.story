# The first week: mode observe, a fan fails for good.
# Observe: the journal says what would be done, and nothing is touched, nothing sent.
# It would hurt if "only looking" moved a single guest.

nodes 3
ceph 2
mode observe
vm 101 on pve2 ha
vm 102 on pve2
at 1m alarm pve2 FAN3
at 30m ask drain pve2 yes
until 2h
expect journal would-drain
expect never did anything
