# Guest 101 runs on pve2, one of three nodes.
# An operator confirms that pve2 is off before its outage is reported.
# The status asks for its recovery at once.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2
at 2m dies pve2
at 3m10s recovery off pve2 X
at 3m30s recovery needs pve2
until 5m
expect says "the node has to be recovered" before paged
