# pve1 comes back from its repair with its OSDs, but its Ceph monitor does not start, and its root pool is degraded.
# The health checks name both. The guest returns once the monitor runs and an operator has accepted the pool.
# Otherwise the case would close as verified, with two of three monitors and one boot disk.

nodes 3
ceph 2
channels pager ops
soak 10s
vm 101 on pve1
at 0s hardware pve1 disk BOOT2 arrives as /dev/sdx
at 0s hardware pve1 mirror rpool sda sdx
at 10s ask drain pve1 yes
after handed-over 10s mon pve1 stops
after handed-over 10s hardware pve1 zfs faults sdx
after handed-over 1m ask done
at 8m mon pve1 starts
at 10m types "pitlane accept 1 zfs-rpool --reason ordered"
until closed
expect says "Ceph's mon.pve1 is not running"
expect says "ZFS pool rpool is not healthy"
expect never migrate 101 to pve1 before 10m
