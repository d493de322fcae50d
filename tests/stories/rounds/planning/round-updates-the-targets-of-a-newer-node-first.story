# One node was upgraded by hand, and its guest needs a machine version that the others lack.
# The rolling update takes the other nodes first, and then drains this one.
# A refusal would block the very update that gives the guest a target.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
system all offers qemu-server 9.2.9
at 5s system pve1 upgraded by hand
at 6s system pve1 starts 101 afresh
at 7s system all offers openssl 3.5.4-1
at 1m round begin
until 30m
expect round 1 is finished
expect did upgrade 3
