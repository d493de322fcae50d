# The update of pve3 fails after HA's guest went to a node with the new QEMU, and a person skips it.
# HA would bring the guest back at once, so the maintenance is kept.
# It ends when pve3 is updated by hand.

nodes 3
channels oncall ops
rounds
vm 301 on pve3 ha
system all offers qemu-server 9.2.7
system pve1 upgraded by hand
system pve2 upgraded by hand
system pve3 job-fails
at 10s round begin
at 5m round skip pve3
at 8m system pve3 upgraded by hand
until closed
expect never did maintenance_off before "upgraded by hand"
expect did maintenance_off
