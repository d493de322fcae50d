# In mode act a fan of pve2.other-site.example fails, and no domain is configured.
# The plan names the domain, and nothing moves until a person approves it.
# It would hurt if another site's alert drained our pve2.

nodes 3
vm 101 on pve2
at 1m alarm pve2 FAN3 from other-site.example
at 40m ask approve
until 45m
expect warned unknown-domain
expect never journal drain-begins before "ask approve"
expect journal drain-begins
