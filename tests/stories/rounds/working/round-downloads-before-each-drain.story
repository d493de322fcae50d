# Each node needs 90 s to download its packages.
# The first does so before its drain, and each later one during the soak of the node before it.
# Otherwise every node would be out of service for its download too.

nodes 3
rounds
channels pager ops
vm 101 on pve1
vm 102 on pve2
vm 103 on pve3
system all offers kernel 7.0.14-2-pve
system all downloads for 90
at 10s round begin "soak: 2m" "order: [pve1, pve2, pve3]"
until 40m
expect did download 3
expect never journal drain-begins within 89s of did download
expect did download on=pve2 before journal proved case=1
expect did download on=pve3 before journal proved case=2
expect journal drain-begins case=2 within 30s of journal closed case=1
expect round 1 is finished
