# apt keeps a package back for an unmet dependency, first on all nodes and then on one.
# Both rolling updates are refused, with the package and the reason.
# Otherwise the first would have nothing to do, and the second would advise a refresh that cannot help.

nodes 3
channels oncall ops
rounds
system all offers qemu-server 9.2.9
system all keeps-back qemu-server dependency
at 10s round begin
at 2m system pve1 mended
at 2m system pve2 mended
at 20m round begin "round: january"
until 25m
expect round 1 is refused
expect round 2 is refused
expect says "each node: qemu-server 9.2.9: kept back by apt because of an unmet dependency; add the repository"
expect says "pve3: qemu-server 9.2.9: kept back by apt because of an unmet dependency; add the repository"
expect never did anything
