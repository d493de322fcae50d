# While the technician works, the node that took a guest in crashes and boots again.
# The watch on guests: who ran before is started there, also while nobody is moved.
# It would hurt if it stayed off until the repair is done, and nobody knew.

nodes 4
ceph 2
soak 2m
channels oncall ops
vm 101 on pve2 noboot
at 10s ask drain pve2 yes
after handed-over 5m dies pve1
after handed-over 8m boots pve1
after handed-over 3h ask done "ok"
until closed
expect did start on=101 within 3m of "boots pve1"
