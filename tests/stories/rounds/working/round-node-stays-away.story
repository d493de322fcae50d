# pve1 does not come back from its reboot. A person is called, and told first that its BMC says that it is off.
# Nobody else leaves. An hour later it returns and is proved.
# The round still waits, until a person lets it go on.

nodes 3
channels oncall ops
rounds
ceph 1
bmc
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
system pve1 stays-down
at 10s round begin "nodes: [pve1, pve2]"
after handed-over 30s page pve1
at 40m round show
at 1h boots pve1
at 1h20m round show
at 1h21m round resume
until closed
expect paged about node-stays-away
expect never journal drain-begins case=2 before "round resume"
expect journal drain-begins case=2
