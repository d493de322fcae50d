# An update that was approved with --yes installs a new Ceph while a filesystem has two active metadata servers.
# pitlane must not begin a node until only one is active.
# Otherwise servers of two versions could crash each other.

nodes 4
channels oncall ops
rounds
ceph 1
mds pve1 serves cephfs
mds pve2 serves cephfs
mds pve3
system all offers ceph-osd 18.2.8-pve1
at 10s round begin
until 10m
expect waits node-unfit
expect told
expect never did upgrade
