# A page shows a rolling update in 20 days. A colleague moves it to tomorrow, and then the old page approves it, and moves it.
# Both requests are refused, and name the colleague and the new date.
# It would hurt if an approval counted for a date that the approver never saw.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
system all offers openssl 3.5.4-1
at 10s round start in 20d
at 2m page loads update/december
at 3m round by night reschedule in 1d
at 4m page sends
at 5m round by day approve
at 6m page sends
at 7m round by day reschedule in 10d
until 8m
expect request 3 refused
expect request 4 refused
expect never journal round-approved
