# The battery lasts three minutes, and guest 101 ignores its shutdown.
# The database 201 on another node has an earlier start order, and does not wait for it.
# Guest 101 keeps its node until the last moment, as it would after `poweroff`.

nodes 3
cluster-stop allowed
vm 101 on pve1 deaf
vm 201 on pve2
startup 201 order 1 takes 65
at 10s ask cluster stop within 3m
until 5m
expect did shutdown on=201 before 15s
expect did node_shutdown on=pve1 within 3m of "ask cluster stop"
expect never did force_stop
expect no guest was harmed
