# The API of pve3, which no quiet turn asks, stops answering. pitlane restarts; later the API works, and fails again.
# Each of the two losses is told once, within a quarter of an hour.
# Otherwise the loss would first show when a fault needs a drain, or every restart would repeat the notice.

nodes 3
channels pager mail
at 5m service pve3 pveproxy stops
at 25m pitlane dies for 60
at 50m service pve3 pveproxy runs
at 60m service pve3 pveproxy stops
until 90m
expect told about access 1 before 20m
expect told about access 1 before 60m
expect told about access 2
expect never paged
