# Two people must approve. An operator tries to change a schedule of the configuration, and to save one with a standing approval.
# Both are refused; the configuration's own standing approval counts, and a reload that removes its schedule cancels the update.
# One person could otherwise approve all future plans alone.

nodes 3
begins 2027-01-11T09:00:00Z
channels oncall ops
second-person
when nights UTC mon-sun 22:00-05:00
rounds
vm 101 on pve1
system all offers openssl 3.5.4-1
schedule "every: second Tuesday" "standing_approval: {changes: [packages]}"
at 4m schedule save "every: Friday"
at 5m schedule remove
at 6m schedule save "name: mine" "every: Friday" "standing_approval: {changes: [packages]}"
at 7m schedule unconfigure
until 9m
expect journal refused 3
expect round 1 is stopped
