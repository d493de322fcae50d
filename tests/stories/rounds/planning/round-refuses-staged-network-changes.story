# A network change is staged on pve2.
# The rolling update is refused.
# It would hurt if an unattended reboot applied it.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
staged interface pve2 vmbr0 vlans 2-99
at 10s round begin
at 1m round show
until closed
expect round 1 is refused
expect says "pve2 has staged network changes"
expect never did anything
