# The only node of a rolling update with a date goes offline while it is planned again, and the operator skips it.
# The planning goes on without that node, nobody is asked to approve the empty plan, and the update ends at its date.
# It would otherwise wait for the node or the approval for ever, since an update without work cannot miss its date.

nodes 3
begins 2027-01-12T21:50:00Z
channels oncall ops
when nights UTC tue 22:00-05:00
rounds
when any
at 10s round start in 8m "work: reboot" "nodes: [pve1]"
at 2m shuts-down pve1
at 4m round replan
at 5m round skip pve1
until 10m
expect round 1 is finished
expect never did anything
