# The next node of a rolling update reboots while pitlane is down, and its guest stays off.
# The update waits, and the operators are paged.
# Once the guest runs again, the node is updated.

nodes 3
channels oncall ops
recovery rate pbs 200
rounds
vm 101 on pve1
vm 201 on pve2 noboot
system all offers kernel 7.0.14-2-pve
system all boots in 30
at 1m round begin "nodes: [pve1, pve2]"
after closed 1s pitlane dies for 100
after closed 2s dies pve2
after closed 4s boots pve2
at 12m human starts 201
until 20m
expect paged about outage before 12m
expect never migrate any from pve2 before 12m
expect did upgrade on=pve2
expect guest 201 runs on pve2
