# The node loses its power during the installation.
# The on-call person is paged, the case closes, and the update halts.
# The case would otherwise hide the failure as a node that reboots.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers openssl 3.5.4-1
at 10s round begin "in_place: true" "nodes: [pve1, pve2]"
after handed-over 10s dies pve1
at 5m round show
at 6m round stop
until closed
expect guest 101 is stopped on pve1
expect paged within 1m of "dies pve1"
expect did installation 1
