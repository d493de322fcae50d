# The first request for a download is lost, and the download then fails once.
# Both are repeated, and nobody is asked.
# Otherwise one bad moment of a mirror would need a person.

nodes 3
rounds
channels pager ops
vm 101 on pve1
vm 102 on pve2
vm 103 on pve3
system all offers kernel 7.0.14-2-pve
system all downloads for 20
system pve1 download-fails
at 0s spoil WorkBegin unreachable times 1
at 10s round begin "order: [pve1, pve2, pve3]"
at 100s system pve1 mended
at 30m round expect finished 1 asked 0
until 31m
expect did download on=pve1 2
expect did upgrade 3
