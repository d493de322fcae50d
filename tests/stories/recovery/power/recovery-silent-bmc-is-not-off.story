# The BMC of a dead node does not answer: that is not "off".
# When it answers, it is proof.
# When it falls silent again, the proof is gone.

nodes 3
channels pager ops
bmc
recovery serial pve2 5N81-4D2W
vm 101 on pve2
bmc pve2 serial 5N81-4D2W
at 1m bmc pve2 hangs
at 2m dies pve2
at 5m recovery proof pve2
at 6m bmc pve2 answers
at 8m recovery proof pve2
at 9m bmc pve2 hangs
at 10m recovery plan pve2
until 11m
expect never journal off-proved before "bmc pve2 answers"
expect journal off-proved
expect journal off-unproved after 9m
