# A repository of pve2 fails. A rolling update without a date is refused, and names it.
# One with a date tells once, tries again every hour, and is planned when the repository is back.
# Otherwise it would be planned from old package lists.

nodes 3
begins 2026-12-07T09:00:00Z
channels oncall ops
quiet-turns 30m
when nights UTC mon-sun 22:00-04:00
rounds
when any
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all publishes openssl 3.5.4-1
system pve2 repository-fails
at 10s round begin "round: now" "refresh: true"
at 10m round begin at 2026-12-08T22:00:00Z "refresh: true" "nodes: [pve1, pve2]"
at 3h round show
at 3h1m system pve2 mended
at 3h2m round replan
at 3h10m round show
until 4h
expect round 1 is refused
expect never journal round-approved before "pve2 mended"
expect journal round-approved
