# pve4 dies while pve2 installs packages. The halted update is resumed, and then stopped.
# Resuming reboots nothing, and stopping gives pve2 back without its reboot.
# It would hurt if neither remedy of the halt got pve2 back into service.

nodes 5
channels oncall ops
recovery
restore-script
rounds
vm 201 on pve2
vm 401 on pve4
system all offers kernel 7.0.14-2-pve
at 1m round begin "nodes: [pve2]"
after handed-over 5s dies pve4
at 8m recovery off pve4 X
at 9m recovery approve pve4
at 11m round resume
at 14m round stop
until 40m
expect never did reboot
expect guest 201 runs on pve2
expect round 1 is stopped
