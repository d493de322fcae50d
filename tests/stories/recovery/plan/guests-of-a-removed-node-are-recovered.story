# pve2 is beyond repair, and an operator removes it from the cluster before its guests are back.
# The script and the printed commands both take it for off.
# Otherwise every approval would end with the same refusal.

nodes 4
channels pager ops
recovery rate pbs 100
restore-script
vm 101 on pve2 disk 8
vm 102 on pve2 disk 8
at 1m dies pve2
at 4m recovery begin pve2
at 4m recovery off pve2 X
at 270s human removes pve2
at 5m recovery paste 102
at 6m recovery approve pve2
until 11m
expect guest 101 runs on pve1
expect guest 102 runs on pve3
