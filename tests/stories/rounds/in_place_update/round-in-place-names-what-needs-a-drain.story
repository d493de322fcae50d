# One node has a package that restarts guests' services.
# The plan names the package, drains that node, and updates the other two in place.
# Otherwise an operator would not know why guests move.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers openssl 3.5.4-1
system pve2 offers multipath-tools 0.11.1-2
system pve2 needs-drain multipath-tools storage
at 5s round plan "in_place: true" "reboot: always" "except: [pve2, pve3]"
at 10s round start "in_place: true"
at 30s round show
at 40s round approve
until closed
expect did installation 2
expect journal drain-begins 1
