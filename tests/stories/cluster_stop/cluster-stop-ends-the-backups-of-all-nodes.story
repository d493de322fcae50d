# The power fails during the nightly backup, which holds a guest on each node. Guest 103 is off.
# pitlane ends the jobs, and shuts the guests down before Ceph goes.
# The start leaves guest 103 off.

nodes 3
channels oncall ops
cluster-stop allowed
ceph 1
vm 101 on pve1 noboot
vm 102 on pve2 noboot
stopped 103 on pve3 noboot
startup 102 takes 50
at 5s backup-job 3000 of 101 102 103
at 30s ask cluster stop within 3m
after cluster-stopped 1m power returns
after cluster-stopped 3m ask cluster start
until closed
expect did end_backup on=pve2 before did shutdown on=102
expect did node_shutdown 3 after journal all-guests-down
expect never did force_stop
expect never did start on=103
expect guests as before
expect journal all-nodes-off within 3m of "ask cluster stop"
expect no guest was harmed
