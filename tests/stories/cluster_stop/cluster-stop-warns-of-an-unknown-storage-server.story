# Guests use two NFS shares, and the configuration says only of one that its server is outside.
# The server of the other may be a guest.
# The plan names that share, and the key.

nodes 3
channels oncall ops
cluster-stop allowed
shared nas kind nfs server 10.50.0.9
shared vault kind nfs server 10.50.0.10
served vault outside
vm 101 on pve1
vm 102 on pve2
lies 101 on nas
lies 102 on vault
at 10s ask cluster stop
until cluster-stopped
expect says "who serves nas; name a guest in recovery.served_by"
