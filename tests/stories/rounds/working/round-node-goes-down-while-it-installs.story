# A drained node loses its power during the installation.
# The on-call person is paged within a minute, and is told that the power is off. When the node is back, its installation counts as failed.
# A dead node would otherwise be shown as installing for half an hour, and then get advice about its boot menu.

nodes 3
channels oncall ops
rounds
bmc
vm 101 on pve1
system all offers kernel 7.0.14-2-pve
at 10s round begin "nodes: [pve1]" "back_within: 5m"
after handed-over 20s dies pve1
at 10m round show
at 10m concerns
at 11m boots pve1
at 15m round again pve1
until closed
expect paged about went-down-in-work within 1m of "dies pve1"
expect says "concern DownDuringUpdate for an operator"
expect never paged after 2m before "boots pve1"
expect never did reboot before "round again"
expect round 1 is finished
