# A person has installed new packages of Ceph on pve1, and its OSD still runs the old version.
# There is nothing to install.
# The round reboots the node for it.

nodes 3
channels oncall ops
rounds
ceph 1
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system pve1 offers ceph-osd 18.2.8-pve1
system pve1 upgraded by hand
at 10s round begin "nodes: [pve1]"
until closed
expect did reboot 1
expect never did upgrade
