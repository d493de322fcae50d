# pitlane runs in guest 102 on pve1.
# That node comes last, although it is not the fullest.
# pitlane moves first and alone.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
vm 102 on pve1 gib 16
vm 202 on pve2
vm 203 on pve2
self guest 102
at 10s round begin "work: reboot" "nodes: [pve1, pve2]"
until closed
expect did reboot on=pve2 before did reboot on=pve1
expect never migrate 101 before journal arrived guest=102
