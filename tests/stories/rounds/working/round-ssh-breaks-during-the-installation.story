# The answer to the call that begins the installation is lost, and SSH is gone for three minutes.
# The installation goes on, and its end is read later.
# It runs once.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
at 10s round begin "nodes: [pve1]"
at 11s spoil WorkBegin answer-lost times 1
after handed-over 3s spoil WorkLook unreachable for 180
until closed
expect did upgrade 1
expect round 1 is finished
