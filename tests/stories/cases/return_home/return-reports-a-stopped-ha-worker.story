# HA's worker stops on the node that has taken a guest during the work, so HA cannot move that guest back.
# The case names the service, and the guest returns once it runs.
# It would hurt if the case waited for ever without asking for anybody.

nodes 3
channels pager ops
soak 10s
vm 101 on pve2 ha
at 1m ask drain pve2 yes
at 5m ask done "new firmware"
at 5m15s service pve1 pve-ha-lrm stops
at 25m service pve1 pve-ha-lrm runs
until 30m
expect says "pve1 does not run pve-ha-lrm" before 25m
expect guest 101 runs on pve2
