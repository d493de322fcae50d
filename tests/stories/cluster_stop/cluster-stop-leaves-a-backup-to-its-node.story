# A backup holds guest 102, and the helper is too old to end it.
# Its node is told first, and pitlane sends no force into that node's clean shutdown.
# Ceph stays until the guest is off.

nodes 3
channels oncall ops
cluster-stop allowed
ceph 1
vm 101 on pve1
vm 102 on pve2 noboot
startup 102 takes 65
at 5s helper-lacks-backup-stop
at 5s backup-job 3000 of 102
at 30s ask cluster stop within 3m
after cluster-stopped 1m power returns
after cluster-stopped 3m ask cluster start
until closed
expect did node_shutdown on=pve2 before did node_shutdown on=pve1
expect never did force_stop
expect guests as before
expect journal all-nodes-off within 3m of "ask cluster stop"
expect no guest was harmed
