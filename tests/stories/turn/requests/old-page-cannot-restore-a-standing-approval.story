# A colleague takes a schedule's standing approval away, and later removes the schedule. Meanwhile an old page saves and removes it.
# Each request of the old page is refused, with the settings that differ, or with who removed it.
# It would hurt if kernels were installed under an approval that was withdrawn.

nodes 3
begins 2027-01-20T09:00:00Z
when nights UTC mon-sun 22:00-05:00
rounds
at 1m schedule save "every: second Tuesday" "standing_approval: {changes: [packages, kernel]}"
at 2m page loads schedule/monthly
at 3m schedule save "every: second Tuesday" "except: [pve3]"
at 4m page sends
at 5m schedule save "every: second Tuesday" "soak: 6m" "standing_approval: {changes: [packages, kernel]}"
at 6m page sends
at 7m schedule remove
at 8m page loads schedule/monthly
at 9m page sends
at 10m schedule remove
at 11m page sends
at 12m schedule save "every: second Tuesday" "except: [pve3]" "soak: 6m"
until 13m
expect request 3 refused
expect request 4 refused
expect request 5 accepted
expect request 6 refused
