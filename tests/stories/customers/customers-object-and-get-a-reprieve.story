# A customer asks for another time. The date passes; the operator gives a new one, and then calls the work off.
# An objection that no waiver overrides, the letters postponed, moved and cancelled, and answers that count for one date.
# It would hurt if the work began against an objection, or hours after its announced time.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
soak 1m
ct 101 on pve2
ct 102 on pve2
customer acme owns 101
customer bakery owns 102
at 0s ask plan pve2 in 20m for 10m yes
at 2m customers acme answers read
at 3m customers bakery answers later
at 4m customers bakery answers call
at 5m ask proceed "it is only a restart"
at 30m customers bakery answers read
at 35m ask plan pve2 in 1h for 10m
at 38m customers ledger
at 40m ask abort "the part is not delivered"
at 42m customers public
expect never did anything
expect journal letters-written occasion=postponed
expect journal letters-written occasion=cancelled
