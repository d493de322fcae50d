# Guest 101 waits on another node while pve1 is drained. That node dies, and the guest is recovered.
# After the repair, the failback of that node does not offer guest 101.
# Otherwise it would take the guest from its own node to one that had it only for an hour.

nodes 5
channels pager ops
soak 10s
recovery rate pbs 100
restore-script
vm 101 on pve1
at 10s ask drain pve1 yes
at 3m dies pve2
at 6m recovery off pve2 X
at 7m recovery approve pve2
at 9m boots pve2
at 11m ask case 2 done
at 14m ask case 1 done
at 20m recovery failback pve2
until 22m
expect request 6 refused
expect guest 101 runs on pve1
