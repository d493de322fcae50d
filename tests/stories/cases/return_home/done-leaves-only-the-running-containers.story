# A person reports the work as done, and leaves the containers. One of them is off, and HA manages another.
# The running container stays. The VM and the stopped one return, and HA brings its own back.
# Otherwise the container would restart a second time, or the VM would stay too.

nodes 3
soak 20s
vm 101 on pve2
ct 102 on pve2
ct 103 on pve2 ha
ct 104 on pve2
at 10s human stops 104
at 1m ask drain pve2 yes
after handed-over 1m ask done leave-containers
until 20m
expect case 1 is closed
expect journal left-there 1
expect journal left-there guest=102
expect guest 101 runs on pve2
expect guest 103 runs on pve2
expect guest 104 is stopped on pve2
