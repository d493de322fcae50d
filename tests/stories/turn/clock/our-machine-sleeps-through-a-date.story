# pitlane's machine is suspended for ten hours, with a request waiting. The members' clocks confirm the new time.
# A real pause: it counts as time that passed, so the date is missed and the request has expired.
# It would hurt if the correction of a wrong clock made pitlane live in the past.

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
at 10m pitlane sleeps for 36000
at 11m ask emergency "now"
until 10h30m
expect case 1 waits date-missed
expect request 2 refused
expect never did anything
