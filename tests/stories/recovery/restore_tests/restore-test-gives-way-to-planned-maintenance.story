# Maintenance is planned for 80 minutes from now.
# A short test still runs; one that would reach into the hour before it does not start.
# In that hour a request is refused.

nodes 3
channels pager ops
recovery
vm 101 on pve2 disk 2
vm 102 on pve2 disk 300
restore-script
restore-tests
at 0s ask plan pve3 in 80m for 2h yes
at 10m restore-tests show
at 25m recovery test 101
until 26m
expect journal restore-test-changed kind=started 1
expect request 2 refused
