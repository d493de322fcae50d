# A node's local storage is dead after a cold start. Guests of four start orders are on it.
# Each is tried again and then given up, but the later orders wait only for its first failure.
# It would hurt if a healthy guest stayed off for a minute and a half for each order before it.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1 disk 8 noboot
startup 101 order 1
vm 102 on pve1 disk 8 noboot
startup 102 order 2
vm 103 on pve1 disk 8 noboot
startup 103 order 3
vm 104 on pve1 disk 8 noboot
startup 104 order 4
vm 201 on pve2 noboot
storage local-lvm dies at-boot on pve1
at 10s ask cluster stop power-off
after cluster-stopped 1m power returns
after cluster-stopped 3m ask cluster start
until 20m
expect did start on=201 before journal guest-left-off guest=101
expect journal guest-left-off 4
expect guest 201 runs on pve2
expect paged 1
