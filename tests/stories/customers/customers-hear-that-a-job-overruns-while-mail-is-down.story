# A job of half an hour at noon takes hours, and the mail server is a guest of the node.
# A second channel, late notices with a promised next message, and the list of those who were not reached.
# It would hurt if customers waited in silence because the only channel went down with the node.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
soak 1m
vm 100 on pve2 device hostpci0
vm 101 on pve2 device hostpci1
vm 102 on pve2 device hostpci2
channel mail in 100
customer acme owns 100 owns 101 by mail:acme by sms:+44
customer bakery owns 102
immovable shut-down
at 0s ask plan pve2 in 3h for 30m yes
at 5m customers ledger
at 10m customers acme answers read
at 11m customers bakery answers read
after draining 10s customers channel mail down
after handed-over 40m customers ledger
after handed-over 90m ask done
after closed 1m customers channel mail up
after closed 7m customers public
expect journal letters-written occasion=late
expect says "sms to"
