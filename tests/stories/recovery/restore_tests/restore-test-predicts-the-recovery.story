# Two guests are tested, with restores of 20 and 60 seconds.
# Then their node dies, and the operator approves the recovery.
# Each guest runs again within 25 % of the time that was predicted from the tests.

nodes 3
channels pager ops
recovery
recovery serial pve2 X
vm 101 on pve2 disk 4
ct 102 on pve2 disk 12
restore-script
restore-tests
at 8m recovery cards
at 10m dies pve2
at 13m recovery off pve2 X
at 14m recovery remember-forecast pve2
at 14m recovery approve pve2
at 20m recovery all-run pve2
at 20m recovery forecast-held pve2 25
until 21m
expect journal restore-tried result=answered 2
expect journal guest-recovered 2
