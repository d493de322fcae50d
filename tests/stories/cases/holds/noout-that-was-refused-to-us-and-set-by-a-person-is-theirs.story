# Ceph refuses pitlane the flag; a person sees it in the status and sets it by hand. Later the drain is called off.
# The debt: each of our tries was refused, so what is set now is the person's, and stays.
# It would hurt if pitlane cleared a flag that it never set.

nodes 3
ceph 2
soak 2m
vm 101 on pve2
vm 102 on pve2
at 30s spoil CephNoout refused for 240
at 1m flaps pve2 FAN3 times 3 every 60
after draining 40s human noout on pve2
after handed-over 5m ask abort "wrong day"
after handed-over 6m ask hands-off
until closed
expect held noout on pve2
expect never did noout_off
