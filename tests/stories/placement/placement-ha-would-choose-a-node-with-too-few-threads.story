# HA would move a guest of 16 vCPUs to the node with 8 threads, again and again.
# The verdict is no before any container has restarted.
# The guest's card is yellow: after a death HA would try that node first.

# Tests the check ha-candidates.
nodes 3
recovery
containers restart
node pve3 threads 8
vm 101 on pve1 cpus 16 ha
ct 103 on pve1
vm 201 on pve2
at 1m recovery cards
at 2m ask drain pve1 yes
at 3m status
until 4m
expect case 1 waits ha-no-candidate
expect never did anything
