# A fan of pve1 fails again and again while packages are installed.
# A reboot would repair nothing, so the empty node goes to a technician.
# After the repair the round only reboots it.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
soak 1m
at 10s round begin "nodes: [pve1]"
after handed-over 5s flaps pve1 FAN3 times 3 every 10
after handed-over 3m sensor pve1 FAN3 good
after handed-over 4m ask done
after closed 1m round resume
until closed
expect never did reboot before "round resume"
expect did reboot
expect did upgrade 1
