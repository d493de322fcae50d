# A disk is served in place, a fan fails, and the case is judged anew as a drain with noout still held; then the node dies.
# A phase that takes nothing: it still watches what is held, because nobody else does.
# It would hurt if noout kept Ceph from healing around a dead node and nobody were called.

nodes 3
ceph 2
channels oncall ops
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
at 1m alarm pve2 disk:sdb
after handed-over 90s osd 2 fails
after handed-over 2m technician pulls 2 of pve2
after handed-over 3m alarm pve2 FAN3
after preparing-2 2m dies pve2
after stranded 2m status
after stranded 5m ask heal
after stranded 20m boots pve2
until 1h30m
expect paged about died within 1m of "dies pve2"
