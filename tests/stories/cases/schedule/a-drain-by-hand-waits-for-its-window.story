# A person asks for a drain at night and agrees beforehand to whatever the plan will be.
# The policy of drains by hand: its window holds, too; the case waits and begins by itself.
# It would hurt if the rule of the house could be passed by typing.

nodes 3
begins 2026-01-12T05:40:00Z
ceph 2
when staffed-hours Europe/Berlin mon-fri 07:00-17:00
vm 101 on pve2 ha
vm 102 on pve2
at 1m ask drain pve2 yes
at 10m status
until 25m
expect never did anything before 20m
expect journal handed-over
