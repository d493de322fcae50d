# While one of three nodes is emptied another one dies for good, and the drain is called off.
# The give-back: placement groups that only the dead host keeps from being clean keep nobody waiting.
# It would hurt if a sound node stayed in maintenance, and HA's guests had nowhere to run.

nodes 3
ceph 2
channels oncall ops
vm 101 on pve2
vm 103 on pve3 ha
strict ssd 103 on pve2 pve3
# Without the tasks, the drain lasts until a second poll.
at 0s spoil PveTasks unreachable for 180
at 10s ask drain pve2 yes
after draining 25s dies pve3
after draining 3m ask abort "another host died"
until 30m
expect journal closed ending=aborted within 2m of "ask abort"
expect nothing held
