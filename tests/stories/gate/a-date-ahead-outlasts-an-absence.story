# pitlane is away for a day, before work that is approved for a later date.
# The work begins on that date.
# It would hurt if announced work were missed for want of a second approval.

nodes 3
channels oncall ops
ceph 1
vm 101 on pve2 ha
vm 102 on pve2
at 10s ask plan pve2 in 21h for 2h yes
at 5m pitlane dies for 72000
until 21h15m
expect never journal approval-too-old
expect case 1 is handed-over
