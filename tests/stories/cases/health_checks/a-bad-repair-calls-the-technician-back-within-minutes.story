# The work is reported as done, and the fan still stands.
# As soon as the readings cannot be older than the repair, the work order is reopened and the page is sent.
# It would hurt if that came half an hour later, when the technician has left.

nodes 3
channels pager ops
short-waits
vm 101 on pve2
at 0s alarm pve2 FAN3
after handed-over 1m ask done
until 20m
expect journal proof-broken within 3m15s of "ask done"
expect paged about proof-broken within 3m15s of "ask done"
expect did reopen_work_order 1
expect case 1 is handed-over
