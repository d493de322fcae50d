# pitlane restores guest 101 of the dead pve2. Meanwhile an operator restores it as guest 150, and starts that.
# pitlane does not start guest 101, and pages.
# Otherwise the approval of a few minutes ago would start a second server with the same addresses.

nodes 3
channels pager ops
recovery rate pbs 100
restore-script
vm 101 on pve2 disk 60
at 1m dies pve2
at 4m recovery off pve2 X
at 5m recovery approve pve2
at 6m human restores 101 as 150 on pve3
until 13m
expect guest 101 is stopped on pve1
expect paged after "human restores"
