# The first node's case is aborted during the installation, and the update is stopped during the second node's.
# Both installations end; the first case closes without health checks, and the second node is verified.
# An installation that is cut off would leave half-installed packages under running guests.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers openssl 3.5.4-1
at 10s round begin "in_place: true"
after handed-over 20s ask abort "wrong night"
at 5m round resume
after case-2:handed-over 10s round stop
after case-2:handed-over 20s round show
until closed
expect journal job-ended 2
expect never journal proved case=1
expect journal proved case=2
