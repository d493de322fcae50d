# Only the lists of pve2 know a new package.
# The nodes would end with different versions.
# The round is refused, and says what to type.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system pve2 offers openssl 3.5.4-1
at 10s round begin
until closed
expect round 1 is refused
expect never did anything
