# A node loses an HA guest and boots. It is cut off in the same outage, loses another guest, and rejoins.
# The page names only the second guest.
# It would hurt if the earlier boot hid that this guest runs twice.

nodes 3
channels pager ops
recovery rate pbs 200
vm 101 on pve1 ha
disk 101 gib 2
vm 102 on pve1
at 1m dies pve1
at 5m boots pve1
at 9m cut pve1 silent
at 12m recovery off pve1 X
at 13m recovery paste 102
at 15m uncut pve1
until 18m
expect says "never off: guest 102 may run twice"
