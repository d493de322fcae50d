# The list of customers cannot be read; later it can, and one guest has two owners by its tags.
# Unknown owners, which are not the same as no customers.
# It would hurt if a dead billing system let the work go on without letters.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
soak 1m
ct 101 on pve2
ct 102 on pve2
guest 102 tag customer-acme
guest 102 tag customer-bakery
customer acme owns 101
customer bakery
at 0s customers list down
at 0s ask plan pve2 in 5m for 30m yes
at 6m customers list up
at 7m customers acme answers read
at 8m ask proceed "102 is ours"
until 9m
expect waits owner-unknown
expect never journal drain-begins before "ask proceed"
expect journal drain-begins
