# A node that serves its guest's storage is dead for ten minutes. When it returns, Proxmox lists the guest as running, but it has not started.
# The overview says that pitlane checks the guest, and then asks for an operator.
# It would hurt if the overview were calm before the guest is known to be back.

nodes 3
channels pager ops
vm 101 on pve1
shared tank kind nfs server 10.99.0.11 by node pve1
lies 101 on tank
recovery rate pbs 200
at 1m dies pve1
at 11m boots pve1
at 11m storage tank works on pve1
at 11m storage tank works on pve2
at 11m storage tank works on pve3
at 12m6s concerns
at 20m concerns
until 21m
expect paged 1
expect says "concern GuestDown for pitlane: pve1 is back: pitlane checks"
expect says "for an operator: pve1 is back: 1 guest is down" after 19m
