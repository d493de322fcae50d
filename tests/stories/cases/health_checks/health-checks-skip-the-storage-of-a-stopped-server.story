# The drain shuts down a VM that serves a storage.
# The node is verified without that storage, and the VM is started.
# In the end nothing is held.

nodes 3
soak 1m
channels oncall ops
vm 100 on pve1 device hostpci0
immovable shut-down
shared nas kind nfs server 10.50.0.9
served nas by guest 100
at 10s ask drain pve1 yes
after handed-over 2m ask done
after handed-over 1m storage nas dies on pve1
until 12m
expect guest 100 runs on pve1
expect nothing held
