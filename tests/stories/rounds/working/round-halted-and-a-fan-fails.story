# The round is paused after two nodes: Ceph runs two versions, and there were two drains today.
# A fan fails on an old node.
# It is drained and repaired all the same; then the round goes on.

nodes 3
channels oncall ops
rounds
ceph 1
soak 1m
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers ceph-osd 18.2.8-pve1
system all offers qemu-server 9.2.7
at 10s round begin
after case-2:draining 1s round pause
at 15m alarm pve3 FAN3
after case-3:handed-over 1m clears pve3 FAN3
after case-3:handed-over 2m ask done
after case-3:closed 1m round resume
until closed
expect journal handed-over case=3 before "round resume"
expect round 1 is finished
