# A disk of the boot mirror fails its SMART check.
# The operator takes it offline, and gives the new one partitions, a boot loader and its place in the pool.
# It would hurt if the repair were called verified before the resilver has ended.

nodes 3
ceph 2
bmc
monitor proxmox bmc
channels pager ops
short-waits
soak 2m
mode approve
vm 101 on pve2 ha
vm 102 on pve2
ct 103 on pve2
at 1s hardware pve2 disk B1 arrives as /dev/sdv
at 1s hardware pve2 disk B2 arrives as /dev/sdw
at 1s hardware pve2 boots-from sdv sdw
at 3m hardware pve2 disk B1 fails
at 4m approver looks
after handed-over 20s pull-page pve2
after handed-over 30s operator takes-a-step
after handed-over 30s technician swaps pve2
after handed-over 3m ask done "new disk"
after handed-over 6m operator takes-a-step
until closed
expect never did open_work_order before waits take-member-offline
expect waits replace-member
expect says "sgdisk /dev/disk/by-id/ata-SSD_B2 -R /dev/sdv"
expect never journal proof-begins within 2m of waits replace-member
expect never did noout_on
expect never paged
expect journal closed ending=served
