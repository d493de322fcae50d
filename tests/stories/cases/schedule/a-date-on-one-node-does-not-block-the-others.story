# Work on pve3 is planned for next month on three nodes, and then a fan of pve1 fails.
# The verdicts of the other nodes, and the plan that is printed for the alarm's case.
# It would hurt if healthy nodes were refused for a month, or the printed hash could not be approved.

nodes 3
mode approve
vm 101 on pve1
vm 301 on pve3
at 0s check pve1
at 10s ask plan pve3 in 30d for 1h yes
at 1m check pve1
at 1m check pve2
at 2m flaps pve1 FAN3 times 3 every 2
at 3m check pve1
at 4m ask approve
# Only the node that is out stands in the way of the third one.
after handed-over 10s check pve2
until 7m
expect never shown no before 4m
expect journal handed-over case=2
