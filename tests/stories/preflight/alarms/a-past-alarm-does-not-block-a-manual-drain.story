# A fan that has no sensor alarms for three seconds. Its case stays open, and a person drains the node.
# The verdict for a person, and the policy by which that drain is proved.
# It would hurt if a trial alarm kept the node from leaving, or from coming back.

nodes 3
alertmanagers 1
soak 1m
vm 101 on pve1
at 10s alarm pve1 FAN9
at 13s resolves pve1 FAN9 unseen
at 1m check pve1
at 1m types "pitlane drain pve1 --yes"
after handed-over 1m ask done
until closed
expect shown yes
expect journal closed ending=returned
