# Pasted commands do not start a restored guest, because its target is out of memory.
# The memory is free again when the operator reports the failure.
# The next plan has the same backup, and not the one of the day before.

nodes 3 gib 64
channels pager ops
recovery rate pbs 200
vm 101 on pve2 disk 8
backup 101 on pbs aged 2h
backup 101 on pbs aged 26h
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery paste 101 takes 3m
at 7m node pve1 uses 63
at 10m node pve1 uses 4
at 11m recovery failed 101 "No room"
at 13m recovery plan pve2
until 14m
expect says "Lost: up to 2h" after 12m
