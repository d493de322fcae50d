# The stop is taken back while a slow guest shuts down.
# The start says that it waits for that shutdown.
# It sends no start to a guest that still runs.

nodes 3
vm 101 on pve1
startup 101 takes 150
at 10s ask cluster stop
at 30s ask cluster start
until 1m
expect cluster is starting
expect cluster waits guests-shutting-down
expect never did start
