# pve2 uses another mirror, and pve3 has a driver's repository with a package of its own.
# The plan warns of both, and every node is updated.
# It would hurt if such a cluster needed one rolling update for each kind of node.

nodes 3
rounds
system all offers openssl 3.5.4-1
system pve2 only-repository "https://mirror.example.org/pve trixie pve-enterprise"
system pve3 repository "https://drivers.example.org/debian13 /"
system pve3 offers gpu-driver 580.65-1
at 5s round plan
at 10s round begin
after case-3:closed 1m round report
until closed
expect did upgrade 3
expect round 1 is finished
