# N+1 is required, and only a node that is too hot could restart the HA guest.
# The drain is refused.
# It would hurt if the cluster relied on a node that is about to leave.

nodes 3
monitor webhook
mode approve
n-plus-one required
vm 201 on pve2 ha
vm 301 on pve3
at 10s check pve3
at 20s reports pve1 temperature CPU1 bad
at 2m ask drain pve3 yes
until 5m
expect shown yes
expect waits no-spare-for
expect never did anything
