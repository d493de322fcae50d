# The local storage of pve1 does not survive the power cycle, and holds the guest with the first start order.
# The other nodes have a working storage of that name, so pitlane waits only until pve1 has been up for five minutes.
# It then gives the guest up, starts the later one, and arms HA.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1 disk 8 noboot
vm 102 on pve2 ha noboot
startup 101 order 1
storage local-lvm dies at-boot on pve1
at 10s ask cluster stop power-off
after cluster-stopped 1m power returns
after cluster-stopped 3m ask cluster start
until 20m
expect waits storage-missing
expect journal guest-left-off guest=101
expect guest 102 runs on pve2
expect ha is armed
