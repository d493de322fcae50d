# A person moves the only VM off the node during its drain, and HA moves a container.
# The return: it sends that VM to the verified node before maintenance ends.
# It would hurt if HA stopped the container for a node that no guest had tried.

nodes 3
vm 301 on pve3 gib 4
ct 313 on pve3 gib 2 ha
containers restart
soak 10s
at 1m ask drain pve3 yes
at 61s human moves 301 to pve1
at 10m ask case 1 done
until closed
expect guests as before
expect migrate 301 to pve3 before did maintenance_off
