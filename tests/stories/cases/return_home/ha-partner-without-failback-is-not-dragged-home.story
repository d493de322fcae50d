# A VM and a container are kept together by HA, and the container's failback is off.
# A request to migrate the VM would restart the container too. So both stay, and the journal says why.
# It would hurt if a guest were restarted although the plan said that it stays where HA puts it.

nodes 3
vm 101 on pve1 ha
ct 102 on pve1 ha
together pair 101 102
failback off 102
soak 10s
at 1m ask drain pve1 yes
after handed-over 30s technician opens pve1
after handed-over 50s technician closes pve1
after handed-over 2m ask done
until closed
expect never migrate any to pve1
expect says "HA keeps it together with guest 102, whose failback is off"
expect guest 101 runs on pve2
expect guest 102 runs on pve2
