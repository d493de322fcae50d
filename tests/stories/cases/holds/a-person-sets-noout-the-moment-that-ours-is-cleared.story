# noout is given back, Ceph has said yes. A second later a person sets it, before pitlane has looked again.
# Giving back: what is set after our own clearing was acknowledged was set by somebody else, and stays.
# It would hurt if pitlane cleared a flag that a person set.

nodes 3
ceph 2
soak 2m
vm 101 on pve2
at 1m ask drain pve2 yes
after handed-over 5m ask abort "wrong day"
after handed-over 6m ask hands-off
after giving-back 11s human noout on pve2
until 1h
expect held noout on pve2
expect did noout_off 1
expect says "Somebody else set noout"
