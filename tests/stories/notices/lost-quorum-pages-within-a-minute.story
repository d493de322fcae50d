# Two of four nodes die, so that the others have no quorum. Later one of them boots.
# The on-call person is paged within a minute, only once, and the page is taken back when quorum returns.
# It would hurt if half the cluster were dead and nobody was called.

nodes 4
channels pager ops
vm 101 on pve1
vm 301 on pve3
vm 401 on pve4
at 1m dies pve3
at 1m dies pve4
at 3m node-state pve1
at 13m boots pve3
until 17m
expect says "page to pager: The cluster has no quorum: pve3 and pve4 are missing" before 2m
expect says "next to act: an operator"
expect never journal blind
expect says "The cluster has quorum again" after 13m
