# An outage is closed by mistake, and "begin" opens it again.
# Once customers wait, it cannot be closed.
# A guest that is marked by hand is not promised its data.

nodes 3
channels pager ops
recovery
vm 101 on pve2
customer acme owns 101
at 2m dies pve2
at 5m recovery close pve2
at 6m recovery begin pve2
at 7m recovery close pve2
at 7m30s human parks 101
at 8m recovery done 101
at 9m customers acme reads
at 9m recovery home pve2
until 10m
expect journal recovery-begun after journal outage-closed
expect request 3 refused
