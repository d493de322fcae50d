# A pause cancels the running test, and refuses a request.
# In mode observe no test starts either.
# Switching the tests off cancels the next one, and its copy is still removed.

nodes 3
channels pager ops
recovery
vm 101 on pve2 disk 60
restore-script
restore-tests
at 2m ask pause lunch
at 3m recovery test 101
at 4m mode observe
at 5m ask resume
at 15m restore-tests show
at 16m mode act
at 18m restore-tests off
at 20m restore-tests show
at 20m recovery test 101
until 21m
expect never did restore_job after "ask pause" before "mode act"
expect did restore_cancel 2
