# The cluster is stopped in the soak of an update's first node. At the cold start, the next node lacks its storage.
# The update leaves that node alone while its guests are down.
# Otherwise it would move them as if they were off on purpose, and reboot a node that has just failed.

nodes 3
channels oncall ops
cluster-stop allowed
recovery rate pbs 200
rounds
vm 101 on pve1
vm 201 on pve2
storage ceph-vm dies at-boot on pve2
system all offers kernel 7.0.14-2-pve
at 10s round begin "order: [pve1, pve2]" "first: {soak: 5m}"
at 6m ask cluster stop power-off
after cluster-stopped 1m power returns
after cluster-stopped 3m ask cluster start
until 40m
expect did upgrade 1
expect never migrate any from pve2 after "ask cluster start"
expect round 1 is open
