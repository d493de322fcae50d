# A person reports the work as done, and decides during the soak to leave the guests.
# The second report, which only adds that choice.
# It would hurt if it were refused as done already.

nodes 3
soak 5m
vm 101 on pve2
at 1m ask drain pve2 yes
after handed-over 1m technician opens pve2
after handed-over 2m technician closes pve2
after handed-over 5m ask done
after proving 1m ask done leave-guests
until closed
expect journal left-there 1
expect guest 101 runs on pve1
