# One placement group stays inactive after the cold start.
# The guest on a local disk starts at once.
# The HA guest on Ceph waits, and HA is not armed before it can start.

nodes 3
channels oncall ops
cluster-stop allowed
ceph 1
vm 101 on pve1 ha noboot
vm 102 on pve2 disk 4 noboot
startup 102 order 1
at 10s ask cluster stop power-off
at 4m one-pg is inactive
at 5m power returns
at 7m ask cluster start
at 30m one-pg is active
until closed
expect did start on=102 before 9m
expect never did start on=101 before 30m
expect never did arm_ha before 30m
expect guests as before
expect nothing held
