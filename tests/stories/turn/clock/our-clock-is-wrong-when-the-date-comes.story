# Our clock is a day ahead when announced work is due, and is set right a quarter of an hour later.
# Planned work: it waits while the clocks disagree, a person is called, and it begins within its window.
# It would hurt if the work began by a clock in doubt, or its date passed without a word.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
soak 1m
ct 101 on pve2
ct 102 on pve2
customer acme owns 101
customer bakery owns 102
at 0s ask plan pve2 in 8h for 1h yes
at 2m customers acme answers read
at 3m customers bakery answers read
at 7h our-clock 86400
at 8h15m our-clock 0
until 8h20m
expect paged about due
expect never journal drain-begins before "our-clock 0"
expect journal drain-begins
