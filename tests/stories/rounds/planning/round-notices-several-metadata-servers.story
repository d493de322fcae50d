# A filesystem gets a second active metadata server and standby-replay while Ceph is being updated.
# The next node waits until both are undone, and the notification names the commands for that and for afterwards.
# It would hurt if metadata servers of two versions crashed each other.

nodes 4
channels oncall ops
rounds
ceph 1
mds pve1 serves cephfs
mds pve3
mds pve4
system all offers ceph-osd 18.2.8-pve1
at 10s round begin "nodes: [pve1, pve2, pve3]" "stop_on: [failure]"
after case-1:proving 1s estate mds pve2 serves cephfs
after case-1:proving 1s estate mds standby-replay for cephfs
after case-1:closed 1m round show
after case-1:closed 2m estate mds pve2
after case-1:closed 3m estate mds standby-replay off
after case-3:closed 1m round report
after case-3:closed 2m round plan
until closed
expect never journal drain-begins case=2 before "standby-replay off"
expect journal drain-begins case=2
