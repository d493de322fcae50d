# A fan fails, recovers and fails again while work is planned for next week. The operator cancels the work.
# A call for each return of the fault, and a case of its own afterwards.
# It would hurt if the fault counted as dealt with.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
soak 1m
mode approve
vm 101 on pve2
at 0s ask plan pve2 in 7d for 1h yes
at 1m alarm pve2 FAN3
at 13m clears pve2 FAN3
at 20m alarm pve2 FAN3
at 32m ask abort "the fan comes first"
until 35m
expect paged about before-the-date 2
expect case 2 waits approval
