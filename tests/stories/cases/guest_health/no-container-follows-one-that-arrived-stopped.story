# A container's migration ends well, but the container is off on its target, and does not start there.
# No further container is sent while pitlane tries to start it.
# Otherwise every container would be stopped in the minute before the first is called down.

nodes 2
qdevice 1
containers restart
channels oncall ops
ct 201 on pve2
ct 202 on pve2
ct 203 on pve2
ct 204 on pve2
ct 205 on pve2
ct 206 on pve2
at 10s ask drain pve2 yes
at 24s hook 201 missing on pve1
at 24s guest 201 crashes
until 10m
expect migrate 201 to pve1
expect never migrate any to pve1 after 25s
expect paged
