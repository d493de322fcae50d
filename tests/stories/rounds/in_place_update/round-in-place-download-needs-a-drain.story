# The node's script finds only in the downloaded package that it needs a drain, and installs nothing.
# The rolling update pages nobody, offers a plan that drains the node, and follows it once it is approved.
# It would hurt if a node that is unchanged and healthy woke the on-call person.

nodes 3
channels oncall ops
soak 20s
rounds
vm 101 on pve1
system all offers openssl 3.5.4-1
at 10s round begin "in_place: true" "nodes: [pve1]"
at 40s system pve1 needs-drain openssl service
at 3m round approve
until closed
expect never paged
expect never journal drain-begins before "round approve"
expect journal drain-begins
