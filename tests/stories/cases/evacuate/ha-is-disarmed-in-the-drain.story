# A colleague disarms HA while it moves the node's guests.
# The drain: HA moves nobody, and that is told with the command that arms it; nothing is taken back by us.
# It would hurt if the drain waited without a word, or HA's guests were moved behind its back.

nodes 3
ceph 2
soak 30m
channels pager mail
vm 101 on pve2 ha gib 8
vm 102 on pve2 gib 8
at 1m flaps pve2 FAN3 times 3 every 60
after draining 5s human disarms
after draining 5m status
after draining 10m human arms
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect told about ha-disarmed
expect never migrate 101 before "human arms"
