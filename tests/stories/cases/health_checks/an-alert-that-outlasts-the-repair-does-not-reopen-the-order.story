# The fan is replaced and its sensor reads good, but the rule keeps firing for 50 minutes.
# The proof waits for the alert to end, and the work order stays done.
# It would hurt if a good repair went back to the technician.

nodes 3
vm 101 on pve2
at 1m alarm pve2 FAN3
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "replaced it"
after proving 50m clears pve2 FAN3
until closed
expect never did reopen_work_order
expect never journal proved before "clears pve2"
expect journal proved
