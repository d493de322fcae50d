# An installation fails, is tried again and fails again. A page from the first failure then sends "Try again" and "Give up".
# Both are refused, and so is `again` from a page that lacks a newer pause. From a new page, `again` lifts the node's halt, and a colleague's pause stays.
# It would hurt if somebody decided about a failure that they never saw, or lifted a pause by the way.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
system all offers openssl 3.5.4-1
system pve1 job-fails
at 10s round begin "nodes: [pve1, pve2]"
at 4m page loads update/december
at 4m system pve1 mended
at 4m system pve1 job-fails
at 5m round by night again pve1
at 8m page sends
at 9m round by day again pve1
at 10m page sends
at 11m round by day skip pve1
at 12m page loads update/december
at 13m round by night pause wait for the vendor
at 13m system pve1 mended
at 14m round show
at 14m page sends
at 15m round by day again pve1
at 16m page loads update/december
at 990s page sends
at 17m round by day again pve1
at 25m round show
until 26m
expect request 3 refused
expect request 4 refused
expect request 6 refused
expect did upgrade 3
expect never journal drain-begins after 13m
