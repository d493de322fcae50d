# An installation fails. Somebody loads the page, a colleague pauses the update, and the page sends "Give up".
# That is refused, and the guest stays away.
# It would hurt if guests returned to a half-installed node against a warning that their sender never saw.

nodes 3
rounds
vm 101 on pve1
system all offers openssl 3.5.4-1
system pve1 job-fails
at 10s round begin "nodes: [pve1, pve2]"
at 5m page loads update/december
at 6m round by night pause dpkg is broken
at 7m page sends
at 8m round by day skip pve1
until 15m
expect request 3 refused
expect never migrate 101 to pve1
