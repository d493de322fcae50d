# The first node has only a VM. The next node has six containers under HA, and they run on the updated node.
# One goes first and the others follow. All come home, also the one for which HA has noted no home.
# Otherwise a healthy update would wait, or leave a container behind.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
ct 201 on pve2 ha
ct 202 on pve2 ha
ct 203 on pve2 ha
ct 204 on pve2 ha
ct 205 on pve2 ha
ct 206 on pve2 ha
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
at 10s round begin "order: [pve1, pve2]"
until 40m
expect journal leaves 1 after journal node-done before journal ha-moves
expect never paged
expect round 1 is finished
expect guests as before
