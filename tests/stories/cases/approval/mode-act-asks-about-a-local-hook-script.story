# A fan fails in mode act, and a guest has a hook script that other nodes may lack.
# pitlane offers the plan with its warning, and moves nothing without an approval.
# It would hurt if the guest did not start on its target, or if there were nothing to approve.

nodes 3
channels pager ops
vm 101 on pve2 hookscript
at 10s flaps pve2 FAN3 times 3 every 2
until 3m
expect case 1 waits approval
expect told about approve
expect never did anything
