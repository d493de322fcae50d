# A disk fails in mode act on the node on which pitlane is installed.
# The node stays in service for the change, so there is no warning and no question.
# Otherwise a repair that does not affect pitlane would wait for a person.

nodes 3
ceph 2
channels pager ops
vm 101 on pve2
self node pve2
at 1m alarm pve2 disk:sdb
until 20m
expect journal service-begins
expect never warned self-on-node
