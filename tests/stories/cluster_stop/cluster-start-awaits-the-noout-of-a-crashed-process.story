# The stop's calls to set noout get no answer. It is taken back, and pitlane dies for five minutes.
# The new process cannot know when those calls began.
# It keeps the debt for as long as a call can take, counted from its own start.

nodes 3
channels oncall ops
cluster-stop allowed
ceph 1
vm 101 on pve1
vm 102 on pve2
at 30s spoil CephNoout slow for 120
at 1m ask cluster stop
at 90s ask cluster start
at 2m pitlane dies for 300
until 12m
expect never journal noout-gone before 8m15s
expect journal noout-gone 3
expect cluster is started
