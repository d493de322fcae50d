# In the middle of the drain the monitor of another node dies.
# The hand-over: the guests leave, and the node is nobody's to switch off until the monitors are three again.
# It would hurt if an empty node were called safe while it holds the monitor that the majority hangs on.

nodes 3
ceph 2
vm 101 on pve2
vm 102 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after draining 6s mon pve3 stops
after draining 5m page pve2
after draining 10m mon pve3 starts
after handed-over 2m page pve2
after handed-over 3m technician opens pve2
after handed-over 10m sensor pve2 FAN3 good
after handed-over 15m technician closes pve2
after handed-over 18m ask done "new fan"
until closed
expect never journal handed-over before "mon pve3 starts"
expect journal handed-over
