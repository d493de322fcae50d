# Somebody reads the plan of maintenance that has a date.
# A colleague aborts it, and asks for the same drain without a date.
# The hash that was read approves nothing.

nodes 3
mode approve
ct 101 on pve2
at 0s ask plan pve2 in 5h for 2h
at 1m ask abort "not then"
at 2m ask drain pve2
at 3m ask case 2 approve f758f39d5aac
until 6m
expect says "Plan f758f39d5aac" before 1m
expect request 4 refused
expect never did anything
