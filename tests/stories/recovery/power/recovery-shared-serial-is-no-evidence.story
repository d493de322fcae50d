# pve2 and pve3 have one serial number in `jobs.machines`, and pve2 has a power account.
# Its BMC says off, but may be that of pve3, so pve2 does not count as off.
# It would hurt if a guest were started elsewhere while it still runs on pve2.

nodes 3
channels pager ops
bmc
recovery power pve2 5N81-4D2W
recovery serial pve3 5N81-4D2W
vm 101 on pve2
bmc pve2 serial 5N81-4D2W
at 2m dies pve2
at 5m recovery proof pve2
until 6m
expect never journal off-proved
