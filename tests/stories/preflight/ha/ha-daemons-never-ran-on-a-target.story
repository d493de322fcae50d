# HA's daemons have never run on the emptiest node, which HA takes for online.
# The recovery status is yellow, and the drain waits until they run.
# It would hurt if the guest ran there without a watchdog.

nodes 3
recovery rate pbs 100
ha-never-ran pve2
vm 101 on pve1 ha
vm 301 on pve3 ha
at 1m recovery cards
at 2m ask drain pve1 yes
at 5m service pve2 pve-ha-lrm runs
at 5m service pve2 pve-ha-crm runs
until 10m
expect says "yellow 101"
expect waits ha-services-stopped
expect never migrate 101 before 5m
expect guest 101 runs on pve2
expect says "but pve2 does not run"
