# HA maintenance is asked for, noout is not yet: a person puts another node into maintenance.
# The budget, before noout is set: what is held stays held, and nothing more is taken until the other one is back.
# It would hurt if noout were held on one node while another one is out.

nodes 4
ceph 2
soak 2m
containers restart
vm 101 on pve2 ha
vm 102 on pve2 gib 8
ct 103 on pve2
vm 104 on pve2 disk 20
stopped 105 on pve2
vm 107 on pve3 ha
vm 108 on pve1 gib 16
at 50s ask drain pve2 yes
after draining 1s pitlane dies for 20
after draining 3s human maintenance on pve3
after draining 10m status
after draining 20m human maintenance off pve3
after handed-over 1m ask abort "shown enough"
after handed-over 2m ask hands-off
until closed
expect never did noout_on before "maintenance off pve3"
expect did noout_on
expect says "pve3 is in HA maintenance mode"
expect says "node-maintenance disable pve3"
