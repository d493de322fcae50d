# A person calls a drain off because of a fan. No guest has to return. A power supply of the same node begins to fail.
# The case that is called off: its end quiets what the person knew of, and not what came later.
# It would hurt if a second broken part were written into a case that is closing, and never heard of again.

nodes 3
action drain for psu
ceph 2
soak 2m
channels pager mail
vm 101 on pve1 ha
at 1m flaps pve2 FAN3 times 3 every 60
after draining 15s ask abort "not today"
after giving-back 5s alarm pve2 psu:PS1
after case-2:handed-over 5m technician opens pve2
after case-2:handed-over 15m clears pve2 psu:PS1
after case-2:handed-over 16m sensor pve2 FAN3 good
after case-2:handed-over 20m technician closes pve2
after case-2:handed-over 25m ask done "new power supply"
until closed
expect journal handed-over case=2
