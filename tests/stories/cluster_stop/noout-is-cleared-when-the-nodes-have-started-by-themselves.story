# After a stop with a deadline the nodes boot, arm HA and start all guests. Nobody orders the start.
# pitlane must clear its `noout` and watch the cluster again.
# Otherwise a cluster that runs as before would stay unwatched, and Ceph would not heal.

nodes 3
ceph 2
channels oncall ops
cluster-stop allowed
vm 101 on pve1 ha noboot
vm 201 on pve2
at 10s ask cluster stop within 8m
after cluster-stopped 1m power returns
until 30m
expect cluster is started
expect nothing held
expect never did start
expect never paged
