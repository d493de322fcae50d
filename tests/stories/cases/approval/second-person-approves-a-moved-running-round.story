# A rolling update has finished its first node, and one person gives the rest a date.
# No node begins at that date until two people have approved again.
# It would hurt if one person could move what two have to approve.

nodes 3
mode approve
second-person
rounds
soak 1m
vm 101 on pve1
system all offers kernel 7.0.14-2-pve
at 1m round begin
at 2m round by ben approve
at 4m round pause
at 30m round reschedule in 10m
at 31m round resume
at 45m round approve
at 46m round by ben approve
until 55m
expect did upgrade before 30m
expect never did anything after 30m before 46m
expect did upgrade after 46m
