# A site for tests/cluster/run. Only `nodes` and `storages.shared` are required; a story that needs more is reported as not run.

# Every node of the cluster, with the address at which root can log in by SSH, without a password or a question.
nodes:
  pve1: 192.0.2.11
  pve2: 192.0.2.12
  pve3: 192.0.2.13

# The names of Proxmox's storages. `local` must take VMs and containers, and `shared` should.
storages:
  shared: ceph-vm
  local: local-lvm
  backup: nfs-backup     # on every node, and not lost with one
  zfs: local-zfs         # the same pool name on every node, for replication

# A bridge that has a port on every node, and carries neither SSH nor corosync. One story renames it on a node for a while.
spare_bridge: vmbr1

# How often pitlane polls while it works. Its own default is 10, which suits nodes that share few processors, but takes longer.
poll_seconds: 5

# Your own shell commands. They run on this host, with the node's name in place of {node}, and appear in no report or log.
commands:
  power_off: ipmitool -I lanplus -H bmc-{node} -U admin -E chassis power off     # at once, without a shutdown
  power_on: ipmitool -I lanplus -H bmc-{node} -U admin -E chassis power on
  cut_network: ./switch-port {node} down                                          # at least corosync's links; it may cut all
  restore_network: ./switch-port {node} up
