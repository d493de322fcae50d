# pve4 dies while pve2 installs packages, and its recovery gives it a case.
# pve2 is not rebooted while pve4 is dead.
# It would hurt if a case made a dead node count as planned work.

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
until 25m
expect never did reboot
expect case 1 waits second-failure
