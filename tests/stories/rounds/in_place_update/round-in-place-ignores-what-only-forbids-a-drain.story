# A guest has a PCI device, there is no room, one node serves a storage, pitlane is a guest, and a customer has a container.
# None of that appears in the plan or holds the update, and the customer gets no email.
# Otherwise the clusters that are hardest to drain would get no security updates.

nodes 3 gib 32
channels oncall ops
rounds
shared tank kind nfs server 10.99.0.11 by node pve1
vm 101 on pve1 gib 24 device gpu
ct 201 on pve2 gib 24
vm 301 on pve3 gib 24
lies 301 on tank
self guest 301
customer acme owns 201
budget nodes 0
system all offers openssl 3.5.4-1
at 5s round plan "in_place: true"
at 10s round begin "in_place: true"
at 11s human disarms
until closed
expect did installation 3
expect never migrate any
expect never journal letters-written
