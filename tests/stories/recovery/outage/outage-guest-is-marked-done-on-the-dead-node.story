# An operator marks a guest as done whose file is still on the dead node. That is refused until the file is parked.
# Plan and letter then say that it was not seen running.
# It would hurt if its owner were told that it runs again.

nodes 3
channels pager ops
recovery rate pbs 200
vm 101 on pve2
customer acme owns 101
at 2m dies pve2
at 6m recovery begin pve2
at 7m recovery done 101
at 7m30s human parks 101
at 8m recovery done 101
at 10m recovery plan pve2
at 10m customers acme reads
until 11m
expect request 2 refused
expect says "guest 101 is still on pve2, which is offline"
expect says "It was not seen running"
expect says "we have not confirmed that it runs"
