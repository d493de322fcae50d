# A container restarts to move, and its hook script is missing on every other node.
# The start after the move: a few tries, then back to where it runs, and a person is called; `pitlane retry` lets it leave again.
# It would hurt if the node were handed over with the container down, or it were restarted all night.

nodes 3
ceph 2
containers restart
channels oncall ops
ct 101 on pve2
vm 102 on pve2
at 30s hook 101 missing on pve1
at 30s hook 101 missing on pve3
at 1m flaps pve2 FAN3 times 3 every 60
after draining 8m status
after draining 10m hook 101 there on pve1
after draining 10m hook 101 there on pve3
after draining 11m ask retry 101
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect paged about arrival-failed-101
expect paged 1
expect told about brought-back-101
expect never journal handed-over before "ask retry"
expect journal handed-over
