# HA would move its guest to pve1, which is too hot.
# The drain does not begin, and the verdict names the fault.
# It would hurt if maintenance mode sent the guest there.

nodes 3
monitor webhook
mode approve
vm 201 on pve2 ha
vm 301 on pve3 ha
at 10s reports pve1 temperature CPU1 bad
at 2m ask drain pve3 yes
until 5m
expect never did anything
expect guest 301 runs on pve3
