# An update in place overtakes a node's planned maintenance and fails; then the date of the maintenance comes.
# The maintenance waits until the update's case is closed.
# It would hurt if a technician switched off a node whose packages are half installed.

nodes 3
soak 20s
rounds
vm 101 on pve1
system all offers openssl 3.5.4-1
system pve1 job-fails
at 0s ask plan pve1 in 8d for 1h yes
at 10s round begin "nodes: [pve1]" "in_place: true"
at 2m ask plan pve1 in 1m for 1h
at 4m system pve1 mended
at 4m round again pve1
until 8m
expect never journal drain-begins case=1 before journal closed case=2
expect journal drain-begins case=1
