# A VM and a container are kept together by HA, which therefore moves neither back after maintenance.
# pitlane does not say that HA moves them. It requests the VM's migration at once, and the container follows.
# It would hurt if every such return waited three minutes for a move that never begins.

nodes 3
ct 101 on pve1 ha
vm 102 on pve1 ha
together pair 101 102
soak 10s
at 1m ask drain pve1 yes
after handed-over 30s technician opens pve1
after handed-over 50s technician closes pve1
after handed-over 2m ask done
until closed
expect never journal ha-brings-home
expect did migrate 1
expect migrate 102 to pve1 within 1m of did maintenance_off
expect guests as before
