# A fan fails under pitlane's VM in mode act. The configuration says "outside", and its own network card says otherwise.
# That VM moves live, first and alone, before any flag is set. It returns with the others.
# Otherwise all guests would stay on the failing node until a person moves pitlane.

# Tests the check self.
nodes 3
ceph 2
channels pager ops
vm 101 on pve2
vm 102 on pve2 gib 2
vm 103 on pve2 ha
self like 102
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect never migrate 101 before journal arrived guest=102
expect never did noout_on before journal arrived guest=102
expect never did maintenance_on before journal arrived guest=102
expect never waits approval
expect never warned self-on-node
expect guests as before
