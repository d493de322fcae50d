# A silent node's guest is recovered by hand, so the node has no case, and it rejoins with its old uptime.
# The status asks for its reboot until it has rebooted.
# It would hurt if the status said that only the failback is left.

nodes 3
recovery rate pbs 200
vm 101 on pve2
at 2m cut pve2 silent
at 5m recovery off pve2 X
at 6m recovery paste 101
at 10m uncut pve2
at 12m recovery needs pve2
at 13m dies pve2
at 15m boots pve2
at 20m recovery needs pve2
until 21m
expect cases 0
expect says "an operator. pve2 is back and was never off" before 13m
expect says "reboot it at once" 1
expect says "next to act: nobody" after 15m
