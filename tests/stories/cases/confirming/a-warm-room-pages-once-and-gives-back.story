# # A warm room pages once, and what is out still comes back
# One node is with the technician when the room gets warm: its own return goes on, and no other node leaves.
# A page for the room, none for each node.

# Tests the check budgets.
nodes 4
vm 101 on pve1
vm 102 on pve2
class temperature
channels oncall ops
correlate 3 within 10m cluster
soak 1h
at 1m alarm pve1 Inlet
after case-1:handed-over 10m alarm pve2 Inlet
after case-1:handed-over 12m alarm pve3 Inlet
after case-1:handed-over 14m alarm pve4 Inlet
after case-1:handed-over 20m clears pve1 Inlet
after case-1:handed-over 25m ask case 1 done "cleaned the duct"
after case-1:handed-over 2h clears pve2 Inlet
after case-1:handed-over 2h clears pve3 Inlet
after case-1:handed-over 2h clears pve4 Inlet
until 8h
expect paged 1
expect journal drain-begins 1
expect journal closed ending=returned case=1
