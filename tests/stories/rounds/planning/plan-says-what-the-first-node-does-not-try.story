# No node has both a VM and a container, or the file names the first nodes.
# The plan says which kind of guest the first soak does not try, and says nothing if two first nodes try both.
# Otherwise an operator would trust a soak that proves nothing about these guests.

nodes 3
rounds
vm 201 on pve2
vm 202 on pve2
ct 301 on pve3
system all offers openssl 3.5.4-1
at 10s round plan "first: {soak: 1h}"
at 20s round plan "first: {soak: 2h}" "order: [pve1]"
at 30s round plan "first: {soak: 3h}" "order: [pve3]"
at 40s round plan "first: {nodes: 2, soak: 4h}"
until 1m
expect says "no container runs on pve2, so containers are not tried in the first soak of 1h."
expect says "no guest runs on pve1, so guests are not tried in the first soak of 2h."
expect says "no VM runs on pve3, so VMs are not tried in the first soak of 3h."
expect says "are not tried" 3
