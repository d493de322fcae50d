# A node dies, and its node-down alert fires. HA starts one guest from a replica, pitlane recovers a second, and a third is skipped.
# The repair takes over four hours. The node is switched on before `done`, and starts the skipped guest. All of that sends one page.
# It would hurt if the operator were woken again for steps that the manual tells them to take.

nodes 3
channels pager ops
soak 1m
recovery rate pbs 200
restore-script
vm 101 on pve2 ha disk 8
replica 101 on pve1
vm 102 on pve2
vm 103 on pve2 device hostpci0
at 1m dies pve2
at 1m alarm pve2 node-down:node
at 4m concerns
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 10m recovery skip 103
at 11m recovery needs pve2
at 260m boots pve2
at 261m clears pve2 node-down:node
at 265m concerns
at 266m ask done
at 266m30s recovery needs pve2
at 280m recovery needs pve2
until 281m
expect paged 1
expect paged about outage 1
expect says "pve2 is offline: 103 (vm103) is left out"
expect told about guests-started-at-boot 1
expect says "for whoever does the work: pve2 is switched on again"
expect never says "for an operator" after 20m
expect says "pve2 is back: only the failback is left"
expect told about overrun 1
expect says "pve2 is back, but not in service yet"
