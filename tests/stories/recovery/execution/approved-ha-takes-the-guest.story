# A guest is added to HA in the second in which its job begins.
# The script refuses, and the job ends; operators are paged, because the guest is still down.
# The other guest comes back.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2
vm 102 on pve2
restore 101 ha-takes-it
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 7m recovery progress pve2
until 11m
expect journal recovery-execution kind=called-off guest=101
expect guest 102 runs on pve3
