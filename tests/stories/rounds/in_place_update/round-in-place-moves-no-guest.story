# Three nodes with Ceph, HA, silences and LEDs get a harmless package, one at a time and with the first node's soak.
# No guest moves, no flag or silence is set, and the node is never shown as out or as safe to power off.
# Otherwise somebody would switch off a node that runs its guests.

nodes 3
ceph 1
bmc
locate
silences 10m NodeDown
channels oncall ops
rounds
vm 101 on pve1 ha
ct 201 on pve2
vm 301 on pve3
system all offers openssl 3.5.4-1
at 10s round start "in_place: true" "first: {soak: 5m}"
at 30s round show
at 40s round approve
after handed-over 20s page pve1
after handed-over 20s node-state pve1
after handed-over 20s round show
after proving 5s node-state pve1
at 15m round report
until closed
expect did installation 3
expect did anything 3
expect never shown safe
