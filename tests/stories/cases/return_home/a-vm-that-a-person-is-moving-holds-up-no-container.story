# A person is moving the only VM to another node when the return begins.
# The VM stays where that migration ends, and the container returns.
# It would hurt if the container waited for a VM that never comes.

nodes 3
soak 1m
channels oncall ops
containers restart
vm 101 on pve1 gib 8
ct 102 on pve1
vm 301 on pve3 gib 16
at 10s ask drain pve1 yes
after proving 59s human moves 101 to pve3
after handed-over 1m ask done
until closed
expect guest 101 runs on pve3
expect guest 102 runs on pve1
