# HA moves its own guest, the migration breaks off at the last moment, and HA calls the guest started.
# The watch on guests: a person is called; when the guest is unlocked it is woken, and HA moves it.
# It would hurt if HA's word were believed.

nodes 3
ceph 2
channels oncall ops
vm 101 on pve2 ha
vm 102 on pve2 ha
at 30s spoil-move 101 stuck
at 1m flaps pve2 FAN3 times 3 every 60
after draining 5m unlock 101
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect paged about frozen-101
expect did start on=101 after "unlock 101"
