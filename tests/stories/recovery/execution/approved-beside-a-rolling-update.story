# A node dies while a rolling update works on another.
# Its guests are brought back on nodes that are in service.
# The rolling update takes no further node out meanwhile.

nodes 5
channels pager ops
recovery rate pbs 200
restore-script
rounds
vm 101 on pve1
vm 201 on pve2
vm 202 on pve2 disk 60
vm 301 on pve3
at 1m round begin "work: reboot" "nodes: [pve1, pve3]"
after case-1:handed-over 10s dies pve2
after case-1:handed-over 2m recovery off pve2 X
after case-1:handed-over 3m recovery approve pve2
after case-1:handed-over 11m recovery all-run pve2
until 30m
expect journal guest-recovered 2
expect never journal drain-begins after "dies pve2"
