# While pitlane is away for a day, people put a drained node back into service. They forget noout, and leave one guest elsewhere.
# pitlane says that the drain is undone, and a cancel gives back the rest.
# It would hurt if HA maintenance came back and moved the guests away.

nodes 3
channels oncall ops
ceph 1
vm 101 on pve2 ha
vm 102 on pve2
at 10s ask drain pve2 yes
after handed-over 1m pitlane dies for 72000
at 1h human maintenance off pve2
at 20h30m ask abort "over"
at 20h31m ask hands-off
until closed
expect journal waits wait=undone-by-hand
expect did maintenance_on 1
expect guest 101 runs on pve2
