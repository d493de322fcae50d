# The monitor, Alertmanager and the webhook report one fan, as FAN3, fan_3 and "Fan 3". It fails twice, then for good.
# One fault, one case and one work order; the return needs every source to resolve its alert.
# It would hurt if two failures counted as six, or Alertmanager's poll ended the alerts of the others.

nodes 3
ceph 2
bmc
monitor bmc webhook
short-waits
soak 1m
vm 101 on pve2 ha
vm 102 on pve2
alertmanagers 1
at 1m hardware pve2 fan FAN3 critical
at 2m alarm pve2 fan_3
at 2m reports pve2 fan "Fan 3" bad
at 3m hardware pve2 fan FAN3 good
at 3m clears pve2 fan_3
at 3m reports pve2 fan "Fan 3" good
at 5m hardware pve2 fan FAN3 critical
at 5m alarm pve2 fan_3
at 5m reports pve2 fan "Fan 3" bad
at 7m30s faults
after handed-over 1m work-order
after handed-over 2m hardware pve2 fan FAN3 good
after handed-over 2m clears pve2 fan_3
after handed-over 3m ask done "replaced the fan"
after proving 1m status
after proving 2m reports pve2 fan "Fan 3" good
after closed 2m faults
until closed
expect cases 1
expect never journal flapping
expect did open_work_order 1
