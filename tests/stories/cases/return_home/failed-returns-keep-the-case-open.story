# Two guests cannot migrate back to their repaired node.
# The case stays open and calls an operator, who retries one guest and leaves the other where it is.
# Otherwise the case would close as "back in service" while the node is empty.

nodes 3
channels pager ops
soak 10s
vm 101 on pve1
vm 102 on pve1
at 10s ask drain pve1 yes
after handed-over 5s spoil-moves 101 times 3
after handed-over 5s spoil-moves 102 times 9
after handed-over 10s ask done
at 40m ask retry 101
at 45m types "pitlane accept 1 guests --reason later"
until closed
expect waits returns-failed
expect guest 101 runs on pve1
expect guest 102 runs on pve3
