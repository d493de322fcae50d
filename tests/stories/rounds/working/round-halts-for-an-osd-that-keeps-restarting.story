# After its update, an OSD of the first node restarts every three minutes, always between two readings of Ceph.
# The soak begins again twice. The third time fails the health checks, halts the update and pages.
# Otherwise the next node would get the same kernel, or the soak would never end and nobody would know.

nodes 3
channels pager ops
ceph 2
rounds
vm 101 on pve1
vm 102 on pve2
vm 103 on pve3
system all offers kernel 7.0.14-2-pve
at 10s round begin "soak: 10m" "order: [pve1, pve2, pve3]"
after proving 3m osd 0 comes up anew
after proving 6m osd 0 comes up anew
after proving 9m osd 0 comes up anew
until 40m
expect journal soak-interrupted 2
expect journal proof-broken check=osds_up
expect journal round-halted
expect paged 1
expect did reboot 1
expect never journal proved
