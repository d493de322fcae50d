# The technician switches the node on, and its boot starts a stopped guest that takes a minute to shut down again.
# The job sheet must say that the node is not safe meanwhile, but nobody gets a warning.
# Otherwise the ordinary end of a repair would tell the technician to stop.

nodes 3
channels oncall ops
short-waits
soak 20s
stopped 101 on pve1 disk 8
vm 102 on pve1
at 0s startup 101 takes 60
at 1m flaps pve1 FAN3 times 3 every 60
after handed-over 30s technician opens pve1
after handed-over 40s sensor pve1 FAN3 good
after handed-over 1m technician closes pve1
after handed-over 150s page pve1
after handed-over 5m ask done
until closed
expect shown unsafe
expect never journal work-order-warned
expect never paged
expect guests as before
