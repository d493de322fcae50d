# All OSDs of one of three nodes die, and an alert opens a case under an automatic policy. Ceph marks them out before a person approves.
# Only that node may leave. Another dead OSD is a second failure, and the guest returns when the node's OSDs are back.
# It would hurt if the node could never be repaired, or left a degraded Ceph without anybody looking.

nodes 3
ceph 2
all osds run 20.2.4
soak 2m
vm 101 on pve2
at 10s osd 2 fails
at 10s osd 3 fails
at 1m flaps pve2 FAN3 times 3 every 60
at 2m check pve1
at 15m check pve3
at 20m ask approve
after handed-over 1m page pve2
after handed-over 2m osd 0 fails
after handed-over 4m page pve2
after handed-over 5m osd 0 recovers
after handed-over 8m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new controller"
after proving 10m osd 2 recovers
after proving 10m osd 3 recovers
after proving 12m ask done "the controller's cable was loose"
until closed
expect shown no 2
expect warned own-daemons-down
expect never did anything before journal approved
expect shown safe before "osd 0 fails"
expect shown unsafe after "osd 0 fails" before "osd 0 recovers"
expect never did noout_off before "osd 3 recovers"
expect journal closed ending=returned
expect guests as before
