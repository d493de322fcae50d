# # The notices of a whole case
# Everything that people hear of one maintenance, in order, with a second failure and an overrun in the middle.
# Pages go to the one channel, tellings to the other; the kill switch stops neither.

nodes 3
ceph 2
vm 101 on pve2 ha
vm 102 on pve2
mode approve
channels oncall ops
soak 1h
at 1m alarm pve2 FAN3
at 20m ask approve
after handed-over 10m osd 0 fails
after handed-over 40m osd 0 recovers
after handed-over 5h clears pve2 FAN3
after handed-over 6h ask done "new fan"
until closed
expect paged about second-failure 1
expect paged about overrun 1
expect told about closed 1
