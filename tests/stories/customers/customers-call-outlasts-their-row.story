# A customer asks for a call, and then the list loses their row. Guests without an owner do not hold work up here.
# The work still waits for the call, until the operator goes on without it.
# Otherwise a faulty export would restart the guest of the one customer who had asked to talk first.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
soak 1m
ct 101 on pve2
customer acme owns 101
unowned go_on
at 0s ask plan pve2 in 6m for 30m yes
at 2m customers acme answers call
at 3m customers list loses acme
at 8m customers ledger
at 9m ask proceed "they do not pick up"
until 10m
expect never journal drain-begins before "ask proceed"
expect journal drain-begins
