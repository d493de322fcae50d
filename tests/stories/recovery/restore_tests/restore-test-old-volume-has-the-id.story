# An old volume on the scratch storage carries the first ID of the range.
# Removing a copy with that ID would free it, so the script refuses, and the test takes the next ID.
# The refused ID is not tried again when the range starts over.

nodes 3
channels pager ops
recovery
vm 101 on pve2 disk 8
restore-script
restore-tests first-id 9000 last-id 9001
restore old-volume 9000 on local-lvm
at 10m recovery test 101
until 15m
expect journal restore-test-changed kind=ended-without-result 1
expect journal restore-tried result=answered 2
