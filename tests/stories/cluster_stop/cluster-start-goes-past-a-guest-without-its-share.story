# The share of the first guest returns half an hour late, and makes the lists of storages hang.
# After five minutes the later guest starts, and HA is armed.
# The first guest follows with its share.

nodes 3
channels oncall ops
cluster-stop allowed
shared nas kind nfs server 192.0.2.9
vm 101 on pve1 noboot
vm 102 on pve2 ha noboot
lies 101 on nas
startup 101 order 1
at 10s ask cluster stop power-off
at 4m share nas is off
at 4m share nas hangs the list
at 10m power returns
at 12m ask cluster start
at 40m share nas is on
until closed
expect did start on=102 before 18m
expect did arm_ha before 20m
expect never journal guest-left-off
expect guests as before
