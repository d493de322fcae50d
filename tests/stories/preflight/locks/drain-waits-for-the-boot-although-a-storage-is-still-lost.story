# A drain is asked of a dead node. It comes back without the storage that its own guest serves, and starts that guest late.
# The drain begins only when the guest runs, and moves it as a running guest.
# It would hurt if a guest that ran before the outage passed for a stopped one, and was shut down or left off.

nodes 3
vm 501 on pve2
ct 518 on pve2
address 518 10.50.0.9
shared vault kind nfs server 10.50.0.9 by guest 518
lies 501 on vault
boot-delay pve2 60
recovery
at 1m dies pve2
at 5m ask drain pve2 yes
at 10m boots pve2
until 20m
expect never did shutdown
expect says "Guest 518 (ct518) migrates to pve1, with a restart"
