# A drain is cancelled just after HA was asked to stop a guest.
# The way back; the guest goes down only after the cancellation.
# It would hurt if HA kept it stopped, as if its owner wanted that.

nodes 3
vm 101 on pve2 ha device hostpci0
at 10s ask drain pve2 yes shut-down 101
after draining 2s ask abort "the wrong node"
until 3m
expect did start on=101 after did shutdown
expect guest 101 runs on pve2
expect journal closed before 2m
