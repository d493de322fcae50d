# A drained node is never switched off, and its maintenance is cancelled.
# Its health checks pass, so its guests return at once.
# It would hurt if taking back a drain of the wrong node cost five minutes.

nodes 3
ceph 2
vm 101 on pve2 ha
vm 102 on pve2
at 1m types "pitlane drain pve2 --yes"
after handed-over 2m ask abort "wrong node"
after handed-over 3m ask hands-off
until closed
expect journal proved-without-soak 1
expect journal closed ending=aborted
expect guest 102 runs on pve2
