# During a rolling update, the configuration says that pitlane is installed on the node that comes next.
# That node is not drained.
# Otherwise pitlane would reboot itself, with nobody there to see whether the node comes back.

nodes 3
channels pager ops
rounds
vm 201 on pve2
at 10s round begin "work: reboot" "nodes: [pve1, pve2]"
after handed-over 1s self node pve2
until 3h
expect did reboot on=pve1
expect waits self-on-node
expect never did reboot on=pve2
expect never migrate 201
