# The installation fails. There is no reboot, the node stays empty, and its last lines are shown.
# "Done" is refused, and `again` does not begin while dpkg is broken.
# When a person has mended that, the work goes on.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
system pve1 job-fails
at 10s round begin "nodes: [pve1]"
at 4m round show
at 4m ask done
at 5m round again pve1
at 6m system pve1 mended
until closed
expect request 2 refused
expect did upgrade 1 before "pve1 mended"
expect never did reboot before "pve1 mended"
