# Only pve2 has a package to install, and it needs no reboot.
# The other nodes are skipped, and their guests do not move.
# pve2 is emptied, updated and not rebooted.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers openssl 3.5.4-1
system pve1 upgraded by hand
system pve3 upgraded by hand
at 10s round begin
after closed 1m round show
until closed
expect journal drain-begins 1
expect did upgrade on=pve2
expect never did reboot
