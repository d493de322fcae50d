# After pve1, Ceph runs the round's two versions, and pve2 may leave.
# Then an OSD runs a third version, and pve3 may not.
# When that is mended the round goes on.

nodes 3
channels oncall ops
rounds
ceph 1
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers ceph-osd 18.2.8-pve1
at 10s round begin
after case-2:giving-back 1s estate osd 0 runs 18.2.9
at 30m round show
at 31m estate osd 0 runs 18.2.8
until closed
expect never did upgrade on=pve3 before "osd 0 runs 18.2.8"
expect did upgrade on=pve3
