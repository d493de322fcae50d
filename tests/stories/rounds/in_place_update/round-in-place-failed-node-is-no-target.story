# An installation in place fails on the emptiest node, and another node is drained.
# The container goes to the third node.
# It would hurt if it were restarted with half-installed packages.

nodes 3
rounds
containers restart
ct 201 on pve2
vm 301 on pve3 gib 32
system all offers openssl 3.5.4-1
system pve1 job-fails
at 10s round begin "nodes: [pve1]" "in_place: true"
at 4m ask drain pve2 yes
until 8m
expect never migrate 201 to pve1
expect guest 201 runs on pve3
