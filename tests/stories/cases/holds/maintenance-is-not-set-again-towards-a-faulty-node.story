# During a pause somebody ends HA maintenance, the guest comes home, and HA's target gets a fault.
# Maintenance is not set again, and the case still ends after the work.
# It would hurt if HA moved the guest from a sound node to the faulty one.

nodes 3
ceph 1
channels pager ops
mode approve
soak 10s
vm 101 on pve1 ha
vm 102 on pve1
vm 301 on pve3 ha
at 10s ask drain pve1 yes
at 3m ask pause audit
at 4m human maintenance off pve1
at 6m alarm pve2 FAN1
at 7m ask resume
at 9m ask case 1 done
until 13m
expect never did maintenance_on after 3m
expect guest 101 runs on pve1
expect journal closed ending=returned
expect paged about came-aboard
expect waits no-target case=1 before 9m
