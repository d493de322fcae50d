# The new board has virtualization switched off.
# The node goes back to the technician at once.
# No guest returns before that is fixed.

nodes 3
soak 1m
channels oncall ops
vm 101 on pve1
vm 102 on pve1 ha
at-boot virtualization pve1 off
at 10s ask drain pve1 yes
after handed-over 10s shuts-down pve1
after handed-over 2m boots pve1
after handed-over 5m ask done
at 12m virtualization pve1 on
at 13m ask done
until closed
expect never journal proved before "virtualization pve1 on"
expect never migrate any to pve1 before "virtualization pve1 on"
expect paged about proof-broken within 1m of "ask done"
