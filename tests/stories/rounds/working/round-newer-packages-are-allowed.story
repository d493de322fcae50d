# The file does not stop on other packages.
# A newer one appears while the first node soaks.
# The next node gets it, and the journal says so.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers openssl 3.5.4-1
at 10s round begin "nodes: [pve1, pve2]" "first: {soak: 30m}" "stop_on: [failure]"
at 15m system all offers openssl 3.5.5-1
until closed
expect journal round-takes-packages
expect did upgrade 2
