# pitlane is paused when the UPS orders the stop, again and again.
# It refuses, and pages once.
# After the pause, the next order is followed.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1
at 5s ask pause switches
at 1m ask cluster stop within 8m
at 2m ask cluster stop within 8m
at 3m ask resume
at 4m ask cluster stop within 8m
until cluster-stopped
expect paged about refused
expect paged 1
expect never did anything before 4m
expect node pve1 is off
