# A drain's call to set noout gets no answer, and the drain is cancelled.
# The call may have begun at the end of its minute, and may take another 20 seconds.
# The case keeps the debt for that long.

nodes 3
ceph 2
vm 101 on pve2
at 30s spoil CephNoout slow for 120
at 1m ask drain pve2 yes
after draining 3s ask abort "wrong day"
until closed
expect never journal noout-gone within 79s of journal noout-asked
expect journal noout-gone 1
expect nothing held
