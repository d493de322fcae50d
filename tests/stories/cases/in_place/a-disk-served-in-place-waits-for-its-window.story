# A disk that carries an OSD fails at night.
# The window of a service in place: noout is not taken and no work order is written before it opens.
# It would hurt if Ceph were told to wait for a technician who comes in the morning.

nodes 3
begins 2026-01-12T05:20:00Z
ceph 2
when staffed-hours Europe/Berlin mon-fri 07:00-17:00
vm 101 on pve2 ha
at 1m alarm pve2 disk:sdb
at 15m status
until 45m
expect never did anything before 40m
expect journal service-begins
