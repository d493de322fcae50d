# A recovered container serves the storage of a recovered VM.
# The failback moves the VM, and leaves the container to a person.
# It would hurt if the container were restarted under the running VM.

nodes 3
channels pager ops
soak 10s
vm 204 on pve2 gib 4
ct 218 on pve2 gib 2
address 218 10.50.0.9
shared vault kind nfs server 10.50.0.9 by guest 218
lies 204 on vault
recovery rate pbs 200
restore-script
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 10m boots pve2
at 12m ask done
at 16m recovery failback pve2
at 19m recovery home pve2
until 20m
expect says "shut down the guests that use vault first"
expect guest 204 runs on pve2
expect never migrate 218 to pve2
