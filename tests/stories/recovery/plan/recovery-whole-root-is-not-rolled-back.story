# Two containers have their root on shared storage and a local mount point. Only that of 102 is in its backups.
# 101 is moved without its mount point and gets it back at home; only 102 is restored.
# It would hurt if a whole root disk were replaced by an older one, and nothing came back for it.

nodes 3
channels pager ops
recovery rate pbs 100
ct 101 on pve2
config 101 shared-root
config 101 disk mp0 gib 8
config 101 protected
ct 102 on pve2
config 102 shared-root
config 102 disk mp0 gib 8 backup
at 1m recovery cards
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery commands pve2
at 6m recovery paste 101
at 6m recovery paste 102
at 9m boots pve2
at 12m recovery home pve2
at 13m recovery go-home 101
at 20m recovery go-home 101
until 21m
expect says "101 (ct101): use its shared disks"
expect says "102 (ct102): restore from pbs"
expect guest 101 runs on pve2
