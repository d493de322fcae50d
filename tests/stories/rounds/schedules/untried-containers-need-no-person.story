# A schedule with a standing approval updates a cluster in which no node has both a VM and a container.
# Its plan says that containers are not tried, and it runs by itself.
# Otherwise that line would ask a person every month.

nodes 3
begins 2027-01-12T21:35:00Z
channels oncall ops
when nights UTC tue 22:00-05:00
rounds
when any
vm 101 on pve1
ct 201 on pve2
system all publishes openssl 3.5.4-1
schedule "every: second Tuesday" "plan_ahead: 20m" "soak: 20s" "first: {soak: 1m}" "standing_approval: {changes: [packages], downtime: [restart]}"
at 15m round show
at 59m round expect finished 1 asked 0
until 1h
expect says "containers are not tried"
expect round 1 is finished
