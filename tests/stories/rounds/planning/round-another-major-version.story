# The repositories offer the next major versions of Proxmox and Ceph.
# Those upgrades have guides of their own.
# The whole round is refused.

nodes 3
channels oncall ops
rounds
ceph 1
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers pve-manager 10.0.1
system all offers ceph-osd 19.2.3-pve1
at 10s round begin
until closed
expect round 1 is refused
expect never did anything
