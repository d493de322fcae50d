# A fan fails in mode act, and the policy has guests with a passed-through device shut down.
# pitlane asks first, and drains the node after the approval.
# It would hurt if a guest went off without a person's consent, or if there were nothing to approve.

nodes 3
vm 101 on pve2 device hostpci0
immovable shut-down
at 10s flaps pve2 FAN3 times 3 every 2
at 3m ask approve
until 6m
expect never did anything before journal approved
expect guest 101 is stopped on pve2
expect case 1 is handed-over
