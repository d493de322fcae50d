# A drain has moved a container. Before the return, the configuration says that pitlane runs in it.
# The container stays where it is, and the other guest returns.
# Otherwise pitlane would restart itself, and nothing would start it if that move failed.

nodes 3
ceph 2
channels pager ops
containers restart
vm 101 on pve2
ct 102 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 1m self guest 102
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect never migrate 102 to pve2
expect guest 102 runs on pve3
expect guest 101 runs on pve2
