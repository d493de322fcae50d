# The emptiest node has maintenance planned in eight days.
# The other nodes go first; then that node is updated before its date, and its maintenance keeps its date and approval.
# It would hurt if a cluster stayed half updated for eight days.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 202 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
at 0s ask plan pve1 in 8d for 1h yes
at 10s round plan
at 20s round begin
after case-4:handed-over 30s status
after case-4:closed 1m round report
until 20m
expect did upgrade 3
expect case 1 waits scheduled
