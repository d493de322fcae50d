# A fan fails in mode act under pitlane's VM, which HA manages.
# The drain needs nobody. HA moves that VM away and back while it runs.
# Otherwise all guests would stay on the failing node until a person moves pitlane.

nodes 3
ceph 2
channels pager ops
vm 101 on pve2
vm 102 on pve2 ha
self guest 102
at 0s pitlane ends with its host
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect migrate 102 2
expect never waits self-on-node
expect never did shutdown
expect guests as before
