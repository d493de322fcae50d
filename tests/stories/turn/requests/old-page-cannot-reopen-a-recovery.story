# A page shows an open outage. A colleague closes its recovery, and then the old page sends Begin.
# The request is refused. A page that shows the closed recovery reopens it.
# It would hurt if customers were told of an outage that somebody had closed on purpose.

nodes 3
channels pager ops
recovery
vm 101 on pve2
at 2m dies pve2
at 4m page loads recovery/pve2
at 5m recovery close pve2
at 350s page sends
at 6m recovery begin pve2
at 7m page loads recovery/pve2
at 470s page sends
at 8m recovery begin pve2
until 9m
expect request 2 refused
expect never journal recovery-begun before 8m
expect journal recovery-begun 1
