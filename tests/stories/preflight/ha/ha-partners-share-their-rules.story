# Three HA guests are kept together by two rules. Only the last has a node rule, and only the second must avoid a guest on pve3.
# HA applies each rule to all three, so the plan names pve4 for all, and they go there.
# It would hurt if the first were expected on pve2, which lacks its storage: the verdict would be NO without cause.

# Tests the check ha-candidates.
nodes 4
vm 101 on pve1 ha
vm 102 on pve1 ha
vm 103 on pve1 ha
vm 301 on pve3 ha
vm 401 on pve4
shared-storage nas on pve1 pve3 pve4
give 101 storage nas
together front 101 102
together back 102 103
strict licence 103 on pve1 pve3 pve4
apart twins 102 301
soak 10s
at 1m ask drain pve1 yes
after handed-over 30s technician opens pve1
after handed-over 50s technician closes pve1
after handed-over 2m ask done
until closed
expect migrate any to pve4 3
expect never migrate any to pve2
expect never migrate any to pve3
expect guests as before
