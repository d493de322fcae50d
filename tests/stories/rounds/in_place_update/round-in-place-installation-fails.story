# The installation fails on two nodes in turn, under running guests.
# The page has the last lines and forbids switching off, no work order opens, and `again` and `skip` go on.
# A technician would otherwise cut the power of a node in service.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers openssl 3.5.4-1
system all job-fails
at 10s round begin "in_place: true" "nodes: [pve1, pve2]"
at 4m round show
at 4m page pve1
at 4m node-state pve1
at 4m ask done
at 5m system pve1 mended
at 6m round again pve1
at 12m round skip pve2
until closed
expect paged about update-in-place-failed 2
expect never did open_work_order
expect never shown safe
