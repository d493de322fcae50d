# Work is announced before Christmas. One customer answers, one is on holiday, one address is dead, one only moves live.
# Owners by tag, notes and pool; reminders by day and not on holidays; the call list; silence that is no consent.
# It would hurt if one unread mail counted as a yes, or a customer who notices nothing were bothered.

nodes 3
begins 2026-12-18T10:00:00Z
channels oncall ops
soak 1m
quiet-turns 30m
ct 101 on pve2
ct 102 on pve2
vm 103 on pve2 device hostpci0
vm 104 on pve2
guest 101 tag customer-acme
guest 102 notes "Customer: Bakery"
guest 103 pool hosting/clinic
customer acme
customer bakery speaks de in DE Europe/Berlin
customer clinic by mail:gone
customer dairy owns 104
immovable shut-down
at 0s ask plan pve2 in 10d11h for 1h
at 5m customers ledger
at 10m ask approve
at 20m customers acme reads
at 21m customers bakery reads
at 2h customers acme answers read
at 10d customers ledger
at 10d1h ask proceed "the bakery is closed until January"
at 10d2h status
# The operator has reached the clinic by telephone.
at 10d11h5m customers clinic answers read
after handed-over 5m ask done
after closed 1m customers public
expect journal letters-written occasion=reminder
expect never journal drain-begins before "clinic answers"
expect journal drain-begins
