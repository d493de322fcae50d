# A saved schedule's approval, nodes and day are changed while its rolling update waits; then a date is skipped, and the schedule is removed.
# The waiting update follows each change at once, and a skipped date is not planned again.
# An update would otherwise run on a day, on a node or with an approval that the operator has taken back.

nodes 3
begins 2027-01-11T09:00:00Z
channels oncall ops
when nights UTC mon-sun 22:00-05:00
rounds
vm 101 on pve1
system all offers openssl 3.5.4-1
at 1m schedule save "every: second Tuesday" "except: [pve9]" "when: weekends"
at 2m schedule save "every: second Tuesday" "standing_approval: {changes: [packages]}"
at 6m schedule save "every: second Tuesday"
at 8m schedule save "every: second Tuesday" "except: [pve3]" "standing_approval: {changes: [packages]}"
at 12m schedule save "every: second Wednesday" "standing_approval: {changes: [packages]}"
at 16m round named monthly-2027-01-13 stop
at 18m schedule save "every: second Wednesday" "soak: 1m" "standing_approval: {changes: [packages]}"
at 20m schedule show
at 21m schedule save "every: second Tuesday" "standing_approval: {changes: [packages]}"
at 25m schedule remove
at 27m schedule remove
until 28m
expect journal round-noted is=standing-approval-ended within 1m of 6m
expect rounds 3
expect never did upgrade
