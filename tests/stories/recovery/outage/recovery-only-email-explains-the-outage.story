# HA has restarted the guest of acme before an operator begins the recovery.
# That customer gets only the last email.
# It says that a host failed, and when the guest was down.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 ha
vm 102 on pve2
customer acme owns 101
customer bakery owns 102
at 2m dies pve2
at 9m recovery begin pve2
at 10m customers acme reads
at 11m recovery off pve2 X
at 12m recovery paste 102
until 15m
expect says "mail to acme" 1
