# Somebody forgot noout on pve3, and the helper sets it on one host at a time.
# The drain of pve2 waits and names the flag. It begins when the flag is cleared.
# Otherwise the guests would leave, and the node would never become safe to power off.

nodes 4
ceph 2
vm 101 on pve2
at 30s human noout on pve3
at 2h ask drain pve2 yes
at 125m human noout off pve3
until 140m
expect waits noout-limit
expect never did anything before 125m
expect case 1 is handed-over
