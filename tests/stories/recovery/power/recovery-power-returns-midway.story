# The power returns in the middle of the plan.
# A block that was copied before stops at its first check, and a page says to paste no more.
# A guest without onboot is started on its own node.

nodes 3
channels pager ops
recovery
vm 101 on pve2
vm 102 on pve2
vm 103 on pve2 noboot
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery paste 101
at 7m recovery copy 102
at 7m recovery home pve2
at 8m boots pve2
at 10m recovery paste 102
at 11m recovery commands pve2
at 12m recovery paste 103
until 14m
expect paged within 2m of "boots pve2"
expect guest 102 runs on pve2
expect guest 103 runs on pve2
