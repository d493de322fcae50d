# A service of the node stops during the soak.
# The update halts and pages without a work order; after the fix, `again` repeats only the health checks.
# A work order would send a technician to a node that runs its guests.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers openssl 3.5.4-1
at 10s round begin "in_place: true" "nodes: [pve1]" "soak: 2m" "back_within: 1h"
after proving 30s service pve1 pvestatd stops
at 35m round show
at 36m service pve1 pvestatd runs
at 37m round again pve1
until closed
expect paged about update-in-place-failed
expect never did open_work_order
expect did installation 1
