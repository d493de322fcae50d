# A network change is staged on pve3 while the rolling update works on pve1.
# The update waits before it drains pve3.
# It would hurt if an unattended reboot applied it.

# Tests the check network.
nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
at 10s round begin
at 2m staged interface pve3 vmbr0 vlans 2-99
until 3h
expect waits network-changes-staged
expect did reboot 2
expect never migrate 301
