# A page offers to try a guest's failed recovery again. A colleague does that first, and the recovery fails a second time.
# The old page is refused, and is told of the newer failure. From a new page the guest is tried again, and comes back.
# It would hurt if a recovery were repeated by somebody who has not seen why it failed last.

nodes 3
channels pager ops
recovery
restore-script
vm 101 on pve2
restore 101 start-fails times 2
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 8m page loads recovery/pve2
at 9m recovery retry 101
at 650s page sends
at 11m recovery retry 101
at 12m page loads recovery/pve2
at 770s page sends
at 13m recovery retry 101
until 15m
expect request 4 refused
expect never journal guest-recovered before 13m
expect journal guest-recovered 1
