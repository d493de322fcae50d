# An alert from an unknown domain waits for approval. Then our own exporter reports a fan of the same node.
# The drain begins by itself once that alert is confirmed, and not before.
# It would hurt if another site's alert could hold back a drain, or shorten its confirmation.

nodes 3
vm 101 on pve2
at 1m alarm pve2 FAN3 from other-site.example
at 20m alarm pve2 FAN3
until 45m
expect never did anything before 30m
expect journal handed-over
