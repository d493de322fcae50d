# A node dies while the first one of a round is updated and watched. No case holds the dead node.
# Who must act, and the forecast.
# It would hurt if the round said that nobody is needed, or blamed its SSH key.

nodes 5
rounds
vm 101 on pve1
system all offers kernel 7.0.14-2-pve
at 0s round begin "order: [pve1, pve2]" "first: {soak: 3m}"
after case-1:closed 10s dies pve5
after case-1:closed 5m round show
after case-1:closed 6m boots pve5
after case-1:closed 6m dies pve2
after case-1:closed 9m round show
until 20m
expect never journal drain-begins after "dies pve5"
expect round 1 is open
