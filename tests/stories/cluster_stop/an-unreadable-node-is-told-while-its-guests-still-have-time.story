# pve1 cannot be read, so its own shutdown has to stop its slow guest. On pve2 a guest ignores its shutdown.
# pve1 is told as soon as its guest may need all the remaining time, and does not wait for the other.
# Otherwise the battery would run out under a guest that a plain poweroff shuts down cleanly.

nodes 3
cluster-stop allowed
vm 101 on pve1
vm 201 on pve2 deaf
startup 101 down 300 takes 240
at 5s slow-node pve1 on
at 20s battery is low within 5m
until 8m
expect did node_shutdown on=pve1 within 1m of "battery is low"
expect did node_shutdown on=pve1 before did force_stop
expect no guest was harmed
