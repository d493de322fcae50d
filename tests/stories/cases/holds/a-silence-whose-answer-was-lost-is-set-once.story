# Alertmanager sets the silence, the answer is lost, and pitlane dies before it looks again.
# The new process finds it by its mark and goes on with it.
# It would hurt if there were two: one of them would outlive the work.

nodes 3
alertmanagers 1
silences 30m NodeDown
soak 10m
vm 101 on pve2
at 1m alarm pve2 FAN3
at 2m spoil SilenceSet answer-lost times 1
after draining 5s pitlane dies for 40
after handed-over 2m technician opens pve2
after handed-over 8m technician closes pve2
after handed-over 9m clears pve2 FAN3
after handed-over 10m ask done
until closed
expect did silence_on 1
expect nothing held
