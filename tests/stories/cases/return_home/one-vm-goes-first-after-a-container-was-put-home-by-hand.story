# An operator puts an HA container back on its node by hand, just as the work ends.
# The return: it sends one VM to the verified node before maintenance ends, and then the rest.
# It would hurt if the operator's move kept the other guests away.

nodes 3
vm 301 on pve3 gib 4
vm 302 on pve3 gib 4
ct 313 on pve3 gib 2 ha
containers restart
soak 10s
at 1m ask drain pve3 yes
at 580s human ha 313 disabled
at 600s human moves-config 313 to pve3
at 600s human ha 313 started
at 600s ask case 1 done
until closed
expect guests as before
