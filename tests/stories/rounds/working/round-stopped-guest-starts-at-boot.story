# A person has stopped guest 102, which has onboot and a disk on pve1.
# The plan warns that the reboot starts it.
# It does, pitlane shuts the guest down again, and the round ends well.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
stopped 102 on pve1 disk 8
at 10s round start "nodes: [pve1]"
at 1m round show
at 2m round approve
until closed
expect journal started-by-boot guest=102
expect guests as before
expect round 1 is finished
