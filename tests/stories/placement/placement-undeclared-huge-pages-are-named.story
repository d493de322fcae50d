# A VM uses huge pages, and no pool is declared.
# The verdict warns and the recovery status is yellow, because the API does not show the pools.
# Otherwise a YES would end in "hugepage allocation failed".

nodes 3
recovery
node pve1 hugepages 96
vm 101 on pve1 gib 32
give 101 setting hugepages 1024
at 1m recovery cards
at 2m ask drain pve1
until 4m
expect warned target-in-doubt guest=101
expect says "yellow 101"
expect says "hugepages=1024"
