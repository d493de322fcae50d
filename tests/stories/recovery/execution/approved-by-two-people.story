# The policy wants two people. The first approval begins the recovery, and starts no guest.
# The same person cannot approve again, and a changed plan needs both approvals anew.
# The second person's approval brings the guest back.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
mode approve
second-person
vm 101 on pve2
vm 102 on pve2
at 2m dies pve2
at 5m recovery off pve2 X

at 6m recovery approve pve2 as alice
at 7m recovery approve pve2 as alice
at 7m recovery progress pve2
at 8m recovery skip 102
at 9m recovery approve pve2 as bob
at 10m recovery approve pve2 as alice
until 12m
expect request 3 refused
expect never did restore_job before 10m
expect did restore_job
