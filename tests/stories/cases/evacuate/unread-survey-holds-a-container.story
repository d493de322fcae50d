# What the nodes offer cannot be read when a drain begins.
# The container stays on its node.
# It moves once its target is known to fit.

nodes 3
channels pager ops
soak 1m
containers restart
ct 101 on pve2
at 30s spoil PveSurvey unreachable for 300
at 1m ask drain pve2 yes
until 9m
expect never migrate any from pve2 before 5m
expect journal handed-over
