# As the last guest leaves, a colleague migrates a container to the node. It takes a minute to shut down.
# Until then only its task shows the migration, and that names no target.
# It would hurt if the node were switched off with the container on its way.

nodes 3
vm 101 on pve2
ct 105 on pve3
startup 105 takes 60
at 10s ask drain pve2 yes
after draining 5s human moves 105 to pve2
at 1m page pve2
until 80s
expect waits migration-target-unknown guest=105
expect never journal handed-over
expect never shown safe
