# The node died in its drain with guests aboard; the operator calls it off.
# The abort in Stranded: it is refused with what to do instead, because there is nobody to bring home to a dead node.
# It would hurt if noout or maintenance were given back in a way that sends guests to a machine that is off.

nodes 4
ceph 2
vm 101 on pve2 ha
vm 102 on pve2 gib 24
at 1m flaps pve2 FAN3 times 3 every 60
after draining 1s dies pve2
after stranded 5m ask abort "never mind"
after stranded 6m ask retire "the board is dead"
until 1h
expect request 1 refused
expect never migrate any to pve2
