# With the new kernel the first node of a rolling update does not get its shared storage.
# It is not proved, the round goes no further, and no guest is sent to it.
# A person is called.

nodes 3
channels oncall ops
rounds
containers restart
ct 101 on pve1
ct 201 on pve2
system all offers kernel 7.0.14-2-pve
storage ceph-vm dies at-boot on pve3
at 10s round begin
at 45m round show
until 46m
expect never journal proved
expect did reboot 1
expect paged about node-differs
expect paged 1
