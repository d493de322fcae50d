# In mode observe, drains get a yes in advance, for a date and by approval. Then the mode changes.
# Every case waits for a new yes, and only the one that gets it starts.
# It would hurt if a trial moved guests days later.

nodes 4
mode observe
vm 101 on pve1
vm 102 on pve2
vm 103 on pve3
at 0s ask drain pve1 yes
at 1m ask plan pve2 in 6m for 2h yes
at 2m ask drain pve3
at 3m ask approve
at 5m mode approve
at 9m ask approve
until 12m
expect never did anything before 9m
expect request 4 refused
expect guest 101 runs on pve1
expect guest 102 runs on pve2
expect case 3 is handed-over
