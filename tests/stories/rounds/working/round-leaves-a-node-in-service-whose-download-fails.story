# The mirror of pve2 fails, and works again after half an hour.
# pve2 keeps its guests, operators are told once, and the update goes on by itself afterwards.
# Otherwise the node would stand empty for the failure of a mirror.

nodes 3
rounds
channels pager ops
vm 101 on pve1
vm 102 on pve2
vm 103 on pve3
system all offers kernel 7.0.14-2-pve
system all downloads for 20
system pve2 download-fails
at 10s round begin "order: [pve1, pve2, pve3]"
at 30m system pve2 mended
until 60m
expect never journal drain-begins case=2 before "mended"
expect says "its packages could not be downloaded: E: Failed to fetch"
expect told before "mended"
expect never paged
expect never journal round-halted
expect round 1 is finished
