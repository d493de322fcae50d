# Ceph reports fragmented OSDs, sites of unequal size, a forgotten last step of an upgrade, a pool without scrubbing, and an unknown notice.
# The node is drained, with warnings.
# It would hurt if no node could be serviced once its OSDs have been in use for long.

nodes 4
ceph 2
vm 101 on pve2
at 10s health BLUESTORE_FREE_FRAGMENTATION "4 OSD(s)"
at 10s health STRETCH_MODE_BUCKET_WEIGHT_IMBALANCE "Stretch mode buckets differ in weight by more than 10%"
at 10s health OSD_UPGRADE_FINISHED "all OSDs are running tentacle or later but require_osd_release < tentacle"
at 10s ceph-notice POOL_SCRUB_FLAGS "Some pool(s) have the noscrub flag(s) set"
at 10s ceph-notice OF_A_LATER_RELEASE "something to know"
at 1m flaps pve2 FAN3 times 3 every 60
until 10m
expect warned ceph-health 4
expect journal handed-over
