# The target runs out of memory while pasted commands restore a guest, so they do not start it.
# The operator reports the attempt as failed.
# The next plan has the same backup on another node.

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
at 10m recovery failed 101
at 12m recovery plan pve2
at 12m recovery paste 101
until 15m
expect says "Lost: up to 2h" after 11m
expect guest 101 runs on pve3
