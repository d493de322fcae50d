# A container is recreated under its old name and ID, which looks like a new MAC address. Then its node dies.
# Status and plan say that the only backup may be another guest's, so an operator has to choose it. The plan then names each disk whose data may be missing.
# When the node is back, both old volumes are to be kept.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
ct 201 on pve2 gib 2 disk 4
changed 201 9d ago disk mp2 added gib 8 on local-lvm
changed 201 9d ago disk mp2 included
at 1m changed 201 disk mp2 moved to ceph-vm
at 1m changed 201 disk mp2 excluded
at 1m changed 201 id reused
at 80m recovery cards
at 81m dies pve2
at 84m recovery off pve2 X
at 85m recovery plan pve2
at 86m recovery choose 201 pbs:backup/ct/201/2026-03-02T01:00:00Z
at 87m recovery plan pve2
at 88m recovery approve pve2
at 92m boots pve2
at 98m recovery home pve2
until 99m
expect says "red 201"
expect says "is restored only after pitlane recovery choose"
expect says "although it may be another guest's"
expect says "all data of local-lvm:vm-201-disk-0 is missing"
expect says "all data of ceph-vm:vm-201-disk-0 is missing"
expect says "KEEP local-lvm:vm-201-disk-0"
expect says "KEEP ceph-vm:vm-201-disk-0"
expect says "mp2 was moved, enlarged or replaced after the backup"
