# pve3 gets Proxmox from the test channel too.
# The rolling update is refused, and names both nodes.
# Its packages would differ sooner or later.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
system pve3 repository "https://packages.example.org/pve trixie pve-test"
at 10s round begin
until closed
expect round 1 is refused
expect never did anything
