# The technician installs pve2 anew and joins it as pve9; pve2 is taken out of the cluster.
# The node's name: it is no member any more, which is told with what to do; a person retires the case.
# It would hurt if pitlane waited in silence for a name that never comes back, or took pve9 for pve2.

nodes 4
ceph 2
soak 30m
channels pager mail
vm 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 10m human purges 2
after handed-over 10m human purges 3
after handed-over 30m human removes pve2
after handed-over 31m page pve2
after handed-over 32m human joins pve9 like pve3
after handed-over 40m ask done "installed anew, it is pve9 now"
after handed-over 42m status
after handed-over 50m ask retire "pve2 is pve9 now"
until closed
expect guest 101 runs on pve1
expect waits no-member-any-more
expect never migrate any to pve9
