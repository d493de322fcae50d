# The targets have declared pools of huge pages that are empty, and little other memory.
# A large VM without huge pages finds no target.
# Otherwise it would be sent to memory that it cannot use.

nodes 3
node pve2 hugepages 96
node pve3 hugepages 96
declared-hugepages 96 on pve2 pve3
vm 101 on pve1 gib 40
at 1m ask drain pve1 yes
until 3m
expect case 1 waits no-target
expect never did anything
