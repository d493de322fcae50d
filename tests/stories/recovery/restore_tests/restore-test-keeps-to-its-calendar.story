# Tests wait for their calendar.
# A guest whose test is longer than any opening is named, and does not hold up the other.
# A restore that is slower than expected is cancelled when the calendar closes.

nodes 3
channels pager ops
recovery
begins 2026-03-02T02:50:00Z
when nights UTC mon-sun 03:00-03:15
vm 101 on pve2 disk 8
vm 102 on pve2 disk 400
vm 103 on pve1 disk 30
restore-script
restore-tests calendar nights
at 3m restore-tests show
at 11m restore rate pbs 20
at 28m restore-tests show
until 29m
expect never did anything before 10m
expect did restore_cancel within 1m of 25m
