# The BMC of pve2 says off, and reports the same placeholder as `jobs.machines`.
# Any server could report it, so pve2 does not count as off.
# It would hurt if a guest were started elsewhere while it still runs on pve2.

nodes 3
channels pager ops
bmc
recovery serial pve2 1234567890
vm 101 on pve2
bmc pve2 serial 1234567890
at 2m dies pve2
at 5m recovery proof pve2
until 6m
expect never journal off-proved
