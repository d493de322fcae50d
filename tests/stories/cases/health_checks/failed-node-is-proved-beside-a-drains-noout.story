# A node dies while another is handed over, and comes back. The helper refuses its noout, because the drained node has one.
# Its health checks run all the same, and its case closes.
# It would hurt if each case waited for the other for ever.

nodes 5
ceph 1
channels pager ops
soak 1m
recovery rate pbs 200
restore-script
vm 301 on pve3
vm 501 on pve5
at 10s ask drain pve3 yes
at 4m dies pve5
at 7m recovery off pve5 X
at 8m recovery approve pve5
at 11m boots pve5
at 15m ask case 2 done
until 35m
expect says "noout is held already by pve3"
expect case 2 is closed
expect case 1 is handed-over
