# The token has lost the right to see guests: Proxmox shows shorter lists and says nothing.
# The verdict: the missing right is named with its path, and nothing is begun.
# It would hurt if a short list were read as an empty node.

# Tests the check privileges.
nodes 3
ceph 2
lacks VM.Audit
vm 101 on pve2
vm 102 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
until 30m
expect case 1 waits missing-privilege
expect never did anything
