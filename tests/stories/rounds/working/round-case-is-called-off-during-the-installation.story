# A person calls the case off while packages are installed.
# The installation is waited for, no reboot follows, the guest comes home, and the round halts.
# Resumed, it only reboots.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
at 10s round begin "nodes: [pve1]"
after handed-over 20s ask abort "wrong night"
at 10m round resume
until closed
expect never did reboot before "round resume"
expect did reboot
expect did upgrade 1
