# A page shows a short pause of a rolling update. A colleague adds another reason, and then the old page sends Resume.
# Both pauses stand side by side, and the request is refused. A new page lifts both.
# It would hurt if the next node got a kernel that somebody has just found to be bad.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
system all offers openssl 3.5.4-1
at 10s round start "nodes: [pve1]"
at 1m round by day pause coffee
at 70s round approve
at 2m page loads update/december
at 3m round by night pause the new kernel corrupts data
at 4m round show
at 290s page sends
at 5m round by day resume
at 6m page loads update/december
at 410s page sends
at 7m round by day resume
until closed
expect request 5 refused
expect never journal drain-begins before 7m
expect did upgrade 1
