# After the work an OSD of the host never comes up, and the technician has gone home.
# The proof: for half an hour it may still come; then the work order is reopened with the OSD's number.
# It would hurt if noout were held on a half-dead host for days without anybody knowing.

nodes 3
ceph 2
vm 101 on pve2 ha
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 10m osd 3 fails
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after handed-over-2 30m osd 3 recovers
after handed-over-2 40m ask done "cable of the disk was loose"
until closed
expect journal proof-broken check=osds_up
expect did reopen_work_order within 31m of "ask done"
