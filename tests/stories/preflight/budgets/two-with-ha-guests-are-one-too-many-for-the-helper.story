# Two may be out at once, both with guests of HA. The helper on the members refuses a second maintenance.
# The verdict: what the helper will refuse is a no beforehand, with the reason; nothing begins.
# It would hurt if "may leave" were said, and the drain stood half done until the other node is back.

nodes 5
budget nodes 2
budget drains 9
vm 101 on pve2 ha
vm 201 on pve3 ha
vm 202 on pve3
at 10s ask drain pve2 yes
after handed-over 1m ask drain pve3 yes
after handed-over 10m status
until 30m
expect case 2 waits helper-limit
expect journal drain-begins 1
