# A new package is on hold on one node, and its phased update has not reached another.
# The plan names both, and the third node is updated.
# Otherwise two outdated nodes would be reported as having nothing to install.

nodes 3
channels oncall ops
rounds
system all offers openssl 3.5.4-1
system pve1 holds openssl
system pve2 keeps-back openssl phasing
at 10s round plan "soak: 20s"
at 1m round begin
until 20m
expect says "pve1: openssl 3.5.4-1: kept back by apt because of a hold"
expect says "pve2: openssl 3.5.4-1: kept back by apt because of a phased update"
expect did upgrade 1
expect round 1 is finished
expect says "not updated: apt keeps its packages back"
expect warned anything 2 before 30s
