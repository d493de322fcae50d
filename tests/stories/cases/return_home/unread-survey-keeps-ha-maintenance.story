# What a repaired node offers cannot be read.
# HA would stop a container to bring it back.
# Maintenance ends only when the storages there are known to be active.

nodes 3
channels pager ops
soak 1m
containers restart
ct 101 on pve2 ha
at 1m ask drain pve2 yes
after handed-over 1m ask done
after handed-over 30s spoil PveSurvey unreachable for 600
until 20m
expect never migrate 101 to pve2 before 11m
expect guest 101 runs on pve2
