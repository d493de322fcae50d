# A scheduled update would reboot a node whose stopped VM has a local disk and "Start at boot".
# pitlane must wait for a person, and after the reboot shut the VM down again.
# Otherwise a retired copy of a server would be on the network from that night on.

nodes 3
begins 2027-01-12T21:35:00Z
channels oncall ops
soak 20s
when nights UTC tue 22:00-05:00
rounds
when any
stopped 101 on pve1 disk 8
vm 102 on pve1
system all publishes kernel 7.0.14-2-pve
schedule "every: second Tuesday" "plan_ahead: 20m" "nodes: [pve1]" "soak: 20s" "standing_approval: {changes: [packages, kernel]}"
at 40m round approve
until 1h10m
expect never did reboot before "round approve"
expect did reboot 1
expect journal started-by-boot guest=101
expect round 1 is finished
expect guests as before
