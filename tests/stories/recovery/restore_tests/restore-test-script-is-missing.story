# The script is missing on the first node, and on the next the first call is lost.
# Nothing is owed on the first, somebody is told once, and another node gets the test.
# The lost job is sent again, and runs once.

nodes 3
channels pager ops
recovery
vm 101 on pve2 disk 8
restore-script
restore-tests
restore script missing on pve1
restore call-lost 1
restore answer-lost 1
at 3m restore-tests owed
until 20m
expect told about not-run 1
expect did restore_job 1
expect journal restore-tried result=answered
