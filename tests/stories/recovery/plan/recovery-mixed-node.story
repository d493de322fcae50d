# A node dies with an HA guest, a guest in the middle of a backup, a stopped guest and a template.
# HA's guest is left to HA, and its watchdog is the proof for the others.
# After five minutes the cluster has lost their names and sizes; the plan has them.

nodes 3
channels pager ops
recovery
vm 101 on pve2 ha
vm 102 on pve2 lock backup
stopped 103 on pve2 noboot cdrom local:iso/tool.iso
stopped 104 on pve2 template
at 2m dies pve2
at 3m30s recovery plan pve2
at 4m5s recovery notice
at 9m recovery commands pve2
at 10m recovery paste 102
until 12m
expect journal off-proved
expect guest 101 runs on pve1
expect guest 102 runs on pve3
