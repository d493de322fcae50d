# A person drains a node for new firmware. A power supply begins to fail, and half a minute later the firmware is called off.
# The alarm: nobody believed it yet and nobody decided about it; after the abort it gets a case of its own.
# It would hurt if a broken power supply were never heard of because a firmware was called off.

nodes 3
action drain for psu
ceph 2
soak 2m
channels pager mail
vm 101 on pve2 ha
vm 102 on pve2 gib 32
at 1m ask drain pve2 yes
after draining 5s alarm pve2 psu:PS1
after draining 31s ask abort "no firmware today"
until 6m20s
expect journal drain-begins case=2
