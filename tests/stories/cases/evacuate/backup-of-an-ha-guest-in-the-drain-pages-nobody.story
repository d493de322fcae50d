# The nightly backup of an HA guest begins just before HA is to move it, so HA's tries fail for five minutes.
# The drain says that the guest is locked, and ends after the backup.
# It would hurt if somebody were woken for a wait that ends by itself.

nodes 3
ceph 2
channels pager ops
vm 101 on pve2 ha
at 1m ask drain pve2 yes
after draining 0s backup 101 300
until 12m
expect waits guest-locked
expect never waits ha-stuck
expect never paged
expect journal handed-over
