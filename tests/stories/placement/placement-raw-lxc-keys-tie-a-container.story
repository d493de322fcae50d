# Raw keys give three containers a GPU, an optional data directory and a hook of their node; a fourth mounts only /dev/net/tun.
# The verdict names the three, also the one that HA manages, and their recovery status is red.
# Otherwise two would not start on their targets, and one would run there without its data.

nodes 3
recovery
ct 101 on pve1
ct 102 on pve1
ct 103 on pve1 ha
ct 104 on pve1
give 101 setting lxc.mount.entry /dev/dri/renderD128 dev/dri/renderD128 none bind,create=file only-on pve1
give 102 setting lxc.mount.entry /tank/files srv/files none bind,optional,create=dir only-on pve1
give 103 setting lxc.hook.pre-start /usr/local/bin/load-driver only-on pve1
give 104 setting lxc.mount.entry /dev/net/tun dev/net/tun none bind,create=file
at 1m recovery cards
at 2m ask drain pve1 yes
at 3m verdict pve1
until 4m
expect case 1 waits unmovable
expect journal red-card guests=101
expect journal red-card guests=102
expect journal red-card guests=103
expect says "green 104"
expect never did anything
