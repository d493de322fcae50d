# HA moves containers by stopping them, whoever asked.
# The policy counts for them too: in mode act, the plan says that they restart and waits for an approval.
# It would hurt if a shop were down for a minute and nobody had agreed to it.

nodes 3
ct 201 on pve2 ha
vm 101 on pve2 ha
at 1m flaps pve2 FAN3 times 3 every 60
at 5m status
until 6m
expect case 1 waits approval
expect never did anything
