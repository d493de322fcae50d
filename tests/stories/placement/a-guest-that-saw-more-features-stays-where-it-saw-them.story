# The node lacks a feature that all others have, and one of its guests sees its node's own processor: it may go, and not come back while it runs.
# The verdict, which says so before the drain, and the way home, which leaves the guest where it is and tells.
# It would hurt if programs that were begun elsewhere met a processor without what they use.

# Tests the check processors.
nodes 3
soak 30m
vm 101 on pve2
vm 102 on pve2
cpu host 101
processor pve2 lacks avx2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect guest 101 runs on pve1
expect warned no-way-home
expect never migrate 101 to pve2
