# A node is offline when a schedule's plan is due, and comes back after the window has opened.
# The operators are told once, and the rolling update is planned and runs in what remains of the window.
# A short outage would otherwise cost the month's update, or send a notification every minute.

nodes 3
begins 2027-01-12T21:35:00Z
channels oncall ops
soak 20s
when nights UTC tue 22:00-05:00
rounds
system pve1 publishes openssl 3.5.4-1
system pve3 publishes openssl 3.5.4-1
schedule "every: second Tuesday" "plan_ahead: 20m" "except: [pve2]" "standing_approval: {changes: [packages]}"
at 2m shuts-down pve3
at 20m restart
at 22m schedule show
at 30m boots pve3
at 45m schedule show
until 45m
expect told about blocked 1
expect round 1 is finished
