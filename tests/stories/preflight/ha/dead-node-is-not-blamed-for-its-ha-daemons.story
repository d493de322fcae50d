# HA's daemons have never run on pve1. It dies, and HA still takes it for online.
# The verdict for pve2 names the dead node, and not the daemons that were last seen stopped on it.
# It would hurt if the service gave a reason that a command without the service cannot see.

nodes 6
vm 201 on pve2 ha
ha-never-ran pve1
at 1m ask plan pve2 in 7d for 1h
at 90s check pve2
at 2m dies pve1
at 3m check pve2
until 4m
expect shown no after "dies pve1"
expect says "pve1 does not run" before "dies pve1"
expect never says "pve1 does not run" after "dies pve1"
