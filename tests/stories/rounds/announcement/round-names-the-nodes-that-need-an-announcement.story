# A customer's container is on the round's second node, whose case then gets a date in a week.
# The plan's warning, and the forecast before and after the date is given.
# It would hurt if the round promised to end minutes from now.

nodes 3
rounds
vm 101 on pve1
ct 201 on pve2
customer acme owns 201
system all offers kernel 7.0.14-2-pve
at 5s round plan "order: [pve1, pve2]"
at 10s round begin "order: [pve1, pve2]"
after case-3:preparing 1m round show
after case-3:preparing 2m ask plan pve2 in 7d for 1h
after case-3:preparing 3m round show
until 20m
expect waits customers-not-asked
expect case 3 waits scheduled
expect never migrate any from pve2 after journal node-done
