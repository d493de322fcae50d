# Guest 101 is started afresh on pve1, which is done. All nodes say 9.2.
# When pve1 is to be drained, no older node is its target.
# It has one when pve3 is done, too.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers qemu-server 9.2.7
system all offers pve-manager 9.2.12
at 10s round begin "nodes: [pve1]"
at 5m system pve1 starts 101 afresh
at 6m ask drain pve1 yes
at 7m ask abort "no target"
at 8m round begin "nodes: [pve3]"
at 15m ask drain pve1 yes
until 17m
expect waits no-target case=2
expect guest 101 runs on pve3
