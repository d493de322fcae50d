# pve1 serves six storages, and each names it in another way.
# A seventh names a machine of another site that is called pve1, too, and is declared as outside.
# The verdict names the six, and not the one that pve2 serves.

nodes 3
address pve1 10.50.0.1
shared short kind cifs server PVE1 by node pve1
shared full kind nfs server pve1.example.org. by node pve1
shared second kind zfs server 10.50.0.1 by node pve1
shared san kind iscsi server 10.99.0.11:3260 by node pve1
shared lun kind lvm base san by node pve1
shared floating kind nfs server 10.50.0.99 by node pve1
served floating by node pve1
shared far kind nfs server pve1.other-site.example
served far outside
shared other kind nfs server pve2 by node pve2
vm 201 on pve2
vm 202 on pve2
vm 203 on pve2
vm 204 on pve2
vm 205 on pve2
vm 206 on pve2
vm 207 on pve2
vm 208 on pve2
lies 201 on short
lies 202 on full
lies 203 on second
lies 204 on san
lies 205 on lun
lies 206 on floating
lies 207 on far
lies 208 on other
at 10s ask drain pve1 yes
until 2m
expect case 1 waits node-serves-storage
expect never did anything
