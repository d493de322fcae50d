# Drained in staffed hours; the technician is done in the evening.
# The return: proving and giving back go on outside the window.
# It would hurt if noout were held and guests were away for a night because nobody may begin anything.

nodes 3
begins 2026-01-12T15:20:00Z
ceph 2
soak 2m
when staffed-hours Europe/Berlin mon-fri 07:00-17:00
vm 101 on pve2 ha
vm 102 on pve2
at 1m alarm pve2 FAN3
after handed-over 10m technician opens pve2
after handed-over 30m technician closes pve2
after handed-over 40m clears pve2 FAN3
after handed-over 45m ask done "new fan"
until closed
expect journal closed ending=returned within 5m of "ask done"
