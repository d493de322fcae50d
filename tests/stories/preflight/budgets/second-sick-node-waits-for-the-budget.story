# A fan of another node fails while the first node is with the technician.
# The budget: one node out at once; the second case waits, and begins when the first is home.
# It would hurt if two nodes were out together, or the second alarm were lost.

# Tests the check budgets.
nodes 5
ceph 2
vm 101 on pve2 ha
vm 102 on pve4
at 1m flaps pve2 FAN3 times 3 every 60
after case-1:handed-over 2m alarm pve4 FAN1
after case-1:handed-over 5m technician opens pve2
after case-1:handed-over 20m sensor pve2 FAN3 good
after case-1:handed-over 25m technician closes pve2
after case-1:handed-over 28m ask case 1 done "new fan"
after case-2:handed-over 5m technician opens pve4
after case-2:handed-over 20m clears pve4 FAN1
after case-2:handed-over 25m technician closes pve4
after case-2:handed-over 28m ask case 2 done "new fan"
until closed
expect waits nodes-out case=2
expect never journal drain-begins case=2 before journal closed case=1
expect journal drain-begins case=2
