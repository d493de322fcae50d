# The budget allows two nodes out, the helper allows one, and both nodes offer HA maintenance through the API.
# The second node waits for the helper's limit.
# Otherwise the API would silently bypass a limit that root has set.

nodes 5
maintenance-api
budget nodes 2
budget drains 9
node pve1 runs 9.3.0
node pve2 runs 9.3.0
node pve3 runs 9.3.0
node pve4 runs 9.3.0
node pve5 runs 9.3.0
vm 101 on pve2 ha
vm 201 on pve3 ha
at 10s ask drain pve2 yes
after handed-over 1m ask drain pve3 yes
until 10m
expect case 2 waits helper-limit
expect did maintenance_on 1
