# The BMC logs an uncorrectable memory error while a rolling update reboots the node.
# The monitor: only a technician's work ends or excuses such an error.
# It would hurt if the node got its guests back, and the update went on.

nodes 3
rounds
bmc
monitor bmc
short-waits
vm 101 on pve1
at 2m round begin "work: reboot"
after case-1:handed-over 50s hardware pve2 log has memory DIMM_A7 critical
until 12m
expect never journal proved
expect journal round-halted
expect did reboot 1
