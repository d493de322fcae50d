# A node comes back while its guest is being restored elsewhere, which pages the operator.
# The overview names an operator until the guest counts as back, and says that the node is back.
# It would hurt if the page led to a calm overview, or to one that calls the node offline.

nodes 3
channels pager ops
vm 201 on pve2 disk 400
recovery rate pbs 200
restore-script
at 1m dies pve2
at 3m recovery off pve2 X
at 190s recovery approve pve2
at 5m boots pve2
after case-1:preparing 0s concerns
at 20m concerns
until 21m
expect paged about /back 1
expect says "for an operator: pve2 is back"
