# An API and Ceph each fail twice for six minutes. Then an empty node is off for three hours.
# No loss of access is told.
# Otherwise operators would learn to ignore the notice.

nodes 3
ceph 1
channels pager mail
at 5m service pve3 pveproxy stops
at 11m service pve3 pveproxy runs
at 14m service pve3 pveproxy stops
at 20m service pve3 pveproxy runs
at 21m spoil CephLook unreachable for 360
at 30m spoil CephLook unreachable for 360
at 40m shuts-down pve3
until 220m
expect never told
