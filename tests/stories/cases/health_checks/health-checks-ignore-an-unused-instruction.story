# The processor has lost RDSEED.
# The guest's processor model does not include it.
# The health checks pass, and the guest returns.

nodes 3
soak 1m
node pve1 flags +rdseed
node pve2 flags +rdseed
node pve3 flags +rdseed
vm 101 on pve1
after handed-over 1m node pve1 flags -rdseed
at 10s ask drain pve1 yes
after handed-over 2m ask done
until 20m
expect migrate 101 from pve1
expect guest 101 runs on pve1
expect nothing held
