# The guest of pve3 went to a node with the new QEMU. Then the update of pve3 fails, and a person skips it.
# The guest does not go back to older packages.
# It stays where it is, and people are told.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers qemu-server 9.2.7
system pve1 upgraded by hand
system pve2 upgraded by hand
system pve3 job-fails
at 10s round begin
at 5m round skip pve3
until closed
expect guest 301 runs on pve1
expect told about stays-away-301
