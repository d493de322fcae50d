# A node fails and returns. One guest starts and another stays down. Then the node fails again.
# The report has both downtimes of the first guest, and leaves out the time in which it ran.
# It would otherwise overstate that downtime, or forget the first one.

nodes 3
channels pager ops
recovery
vm 101 on pve2 noboot
vm 102 on pve2
at 2m dies pve2
at 6m recovery begin pve2
at 8m boots pve2
at 30m dies pve2
at 35m recovery off pve2 X
at 36m recovery paste 101
at 36m recovery paste 102
at 40m recovery report
until 41m
expect says "2 of 2 guests back"
expect says "102 (vm102): back on pve2; down for"
