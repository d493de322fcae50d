# An HA container does not start on its target.
# Then HA's rules cannot be read.
# The container does not count as stopped on purpose, so its start is reported.

nodes 3
channels pager ops
soak 1m
containers restart
ct 101 on pve2 ha
at 30s hook 101 missing on pve1
at 30s hook 101 missing on pve3
at 1m ask drain pve2 yes
at 5m spoil PveHaRules unreachable for 300
at 6m hook 101 there on pve3
at 6m human ha 101 disabled
at 7m human ha 101 started
until 12m
expect journal runs-again after 7m
