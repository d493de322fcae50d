# A busy node answers too late once, while a rolling update is planned.
# pitlane reads it again, and calls nobody.
# The update begins within a minute.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
system all offers kernel 7.0.14-2-pve
at 5s spoil PveNode slow times 1
at 10s round begin "nodes: [pve1]"
until closed
expect never told about round/ before did upgrade
expect migrate any from pve1 within 50s of "round begin"
