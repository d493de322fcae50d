# A guest with a passed-through card runs on the node that would be first.
# The rolling update is refused with its remedies, and finishes once that node is left out.
# Otherwise it would wait at its first node forever.

nodes 3
channels oncall ops
rounds
vm 101 on pve1 device hostpci0
vm 201 on pve2
vm 301 on pve3
system all offers openssl 3.5.4-1
at 10s round begin
at 2m round begin "round: january" "except: [pve1]"
until 30m
expect round 1 is refused
expect says "immovable: shut-down"
expect says "or write except: [pve1]"
expect round 2 is finished
expect did upgrade 2
