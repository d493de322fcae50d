# A restore fails, and leaves an empty guest that holds the ID.
# The next guest goes on.
# The second try parks the empty guest, too, and takes the older backup.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
vm 102 on pve2 disk 9
backup 101 on pbs aged 2h
backup 101 on pbs aged 26h
at 2m dies pve2
at 5m recovery off pve2 X
at 8m recovery paste 101 breaks-at qmrestore
at 9m recovery paste 102 takes 2m
at 10m recovery plan pve2
at 12m recovery failed 101
at 13m recovery commands pve2
at 14m recovery paste 101
until 16m
expect journal guest-recovered guest=102 before "recovery failed"
expect guest 101 runs on pve1
