# Two HA guests on Ceph share a node. Guest 201 is first to stop and needs 200 s; guest 202 needs 40 s.
# HA would ask both at once, so guest 202 waits for the other only while a minute is left for itself.
# Neither is forced.

nodes 3
cluster-stop allowed
ceph 1
vm 201 on pve2 ha
startup 201 order 3 down 300 takes 200
vm 202 on pve2 ha
startup 202 order 2 down 20 takes 40
at 10s ask cluster stop within 5m
until cluster-stopped
expect did shutdown on=201 before did shutdown on=202
expect never did force_stop
expect journal all-nodes-off within 5m of "ask cluster stop"
