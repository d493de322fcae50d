# In a cluster of two nodes, a guest is shut down for a drain. The other node dies while the drained one returns.
# The start goes through the guest's own node, which is the only one that answers.
# It would hurt if the starts ran out, and the case closed with the guest still off.

nodes 2
qdevice 1
soak 10s
vm 101 on pve1 ha
at 1m ask drain pve1 yes shut-down 101
at 3m ask case 1 done
after giving-back 2s dies pve2
until 12m
expect did start on=101 after "dies pve2"
expect guest 101 runs on pve1
