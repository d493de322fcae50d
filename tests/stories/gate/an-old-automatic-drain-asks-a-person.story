# An alert drains a node in mode act, and pitlane dies for a day.
# It then waits for a person, whose cancel gives everything back.
# It would hurt if the policy's standing yes repeated a drain that people had dealt with.

nodes 3
channels oncall ops
ceph 1
vm 101 on pve2 ha
vm 102 on pve2
at 10s alarm pve2 FAN3
after draining 1s pitlane dies for 72000
at 20h30m ask abort "repaired long ago"
until closed
expect journal approval-too-old 1
expect journal drain-begins 1
expect guest 101 runs on pve2
expect guest 102 runs on pve2
