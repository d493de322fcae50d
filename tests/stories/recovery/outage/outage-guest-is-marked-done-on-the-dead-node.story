# An operator marks a guest as done whose file is still on the dead node.
# Plan and letter say that it was not seen running.
# It would hurt if its owner were told that it runs again.

nodes 3
channels pager ops
recovery rate pbs 200
vm 101 on pve2
customer acme owns 101
at 2m dies pve2
at 6m recovery begin pve2
at 8m recovery done 101
at 10m recovery plan pve2
at 10m customers acme reads
until 11m
expect says "It was not seen running"
expect says "we have not confirmed that it runs"
