# A fan fails while its node installs packages.
# The installation ends first; then the fault gets a case of its own, with a drain and a technician.
# Otherwise the fault would wait behind the update, or the power would be cut under dpkg.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers openssl 3.5.4-1
soak 1m
at 10s round begin "in_place: true" "nodes: [pve1, pve2]"
after handed-over 5s flaps pve1 FAN3 times 3 every 10
after case-2:handed-over 1m sensor pve1 FAN3 good
after case-2:handed-over 2m ask done
after case-2:closed 1m round resume
until closed
expect journal handed-over case=2
expect never journal drain-begins before journal job-ended
