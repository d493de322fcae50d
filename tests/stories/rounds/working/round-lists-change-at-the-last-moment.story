# Proxmox fetches new lists just when the installation is asked for.
# The node refuses, and its packages are judged again.
# The file allows other packages, so nobody is called.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers openssl 3.5.4-1
at 10s round begin "nodes: [pve1]" "stop_on: [failure]"
at 11s spoil WorkBegin refused times 1
after handed-over 3s system all offers openssl 3.5.5-1
until closed
expect journal round-takes-packages
expect never paged
expect round 1 is finished
