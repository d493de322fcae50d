# Somebody reads the plan of a dated drain, which then becomes an emergency.
# The hash that they read is refused, and operators are asked again.
# It would hurt if a yes for tonight restarted a container now.

nodes 3
mode approve
channels pager ops
ct 101 on pve2
at 0s ask plan pve2 in 5h for 2h
at 1m ask emergency hurry
at 2m ask approve f758f39d5aac
at 3m ask approve
until 6m
expect says "Plan f758f39d5aac" before 1m
expect request 3 refused
expect told about approve after 1m
expect never did anything before 3m
expect migrate 101 from pve2
