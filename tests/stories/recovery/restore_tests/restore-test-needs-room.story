# The scratch storage would fall below what must stay free, so no test starts, and a request is refused.
# After a reload the nodes' memory is too short instead.
# With room for both, the test runs.

nodes 3
channels pager ops
recovery
vm 101 on pve2 disk 8
restore-script
restore-tests keep-free-space 100000
at 3m restore-tests show
at 3m recovery test 101
at 4m restore-tests keep-free-space 20 keep-free-memory 200
at 7m restore-tests show
at 8m restore-tests keep-free-memory 2
until 15m
expect request 1 refused
expect never did restore_job before 8m
expect did restore_job
