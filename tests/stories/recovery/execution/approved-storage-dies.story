# A storage dies and its node lives. The node gives up each guest itself, after the backup or replica was checked on the target.
# One guest does not stop, so its file stays where it is, and it is never started elsewhere.
# Another guest of the node has shared disks, and is not touched.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
vm 102 on pve2 disk 9
replica 102 on pve3
vm 103 on pve2 disk 10
vm 104 on pve2
restore 103 ignores-stop
at 6m storage local-lvm dies on pve2
at 8m recovery approve pve2
at 12m recovery progress pve2
until 13m
expect guest 103 runs on pve2
expect journal guest-recovered 2
