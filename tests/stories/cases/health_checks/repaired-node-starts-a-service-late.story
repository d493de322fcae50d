# One service starts a minute after the technician's report, and another was stopped before the drain.
# The health checks wait for the first and ignore the second.
# Nobody is paged.

nodes 3
soak 1m
channels oncall ops
vm 101 on pve1
vm 102 on pve1 ha
at 1s service pve1 postfix stops
at-boot service pve1 chrony stops
at 10s ask drain pve1 yes
after handed-over 10s shuts-down pve1
after handed-over 2m boots pve1
after handed-over 5m ask done
after proving 70s service pve1 chrony runs
until closed
expect never journal proved before "chrony runs"
expect never migrate any to pve1 before "chrony runs"
expect never paged
