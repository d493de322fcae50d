# A drain is cancelled after it has set its flags, and before HA has moved anything.
# Nobody has had the node, so HA's maintenance ends without a wait for Ceph.
# Otherwise HA would move its guests away and back for nothing.

nodes 3
ceph 2
vm 101 on pve2 ha
vm 102 on pve2
at 1m ask drain pve2 yes
after draining 12s ask abort "wrong node"
until closed
expect journal maintenance-returned within 2s of "ask abort"
expect never waits earlier-request-may-arrive
