# A node returns, and one guest without onboot keeps its outage open.
# The node dies again.
# There is a second page, and the first proof does not count.

nodes 3
channels pager ops
recovery
vm 101 on pve2
vm 102 on pve2 noboot
at 2m dies pve2
at 5m recovery off pve2 X
at 6m boots pve2
at 10m dies pve2
at 13m recovery plan pve2
until 14m
expect paged about outage after 10m
expect never journal off-proved after "boots pve2"
