# A node loses the records of a restore test and of its copy.
# The script removes no guest that it has not marked, so nothing more is sent.
# Operators are told which guest to remove.

nodes 3
channels pager ops
recovery
vm 101 on pve2 disk 60
restore-script
restore-tests only-on pve1
restore copies-may-stay
at 2m restore jobs-forgotten on pve1
at 2m restore copies-forgotten
until 10m
expect did restore_job 1
expect says "as guest 990000, remove it"
expect told about forgotten within 1m of "jobs-forgotten"
