# Three nodes of four threads run containers with many more vCPUs than that, at a low load.
# The verdict is YES without a warning, also none about a second failure, which three nodes cannot survive.
# Otherwise a small cluster could not be drained for a limit that Proxmox does not have.

nodes 3
channels pager ops
node pve1 threads 4
node pve2 threads 4
node pve3 threads 4
ct 101 on pve1 gib 1 cpus 4
ct 102 on pve1 gib 1 cpus 4
ct 103 on pve1 gib 1 cpus 4
ct 104 on pve1 gib 1 cpus 4
ct 201 on pve2 gib 1 cpus 4
ct 202 on pve2 gib 1 cpus 4
ct 203 on pve2 gib 1 cpus 4
ct 204 on pve2 gib 1 cpus 4
ct 301 on pve3 gib 1 cpus 4
ct 302 on pve3 gib 1 cpus 4
ct 303 on pve3 gib 1 cpus 4
ct 304 on pve3 gib 1 cpus 4
vm 110 on pve1 gib 30 cpus 2 ha
vm 210 on pve2 gib 30 cpus 2 ha
vm 310 on pve3 gib 30 cpus 2 ha
at 10s check pve1
until 30s
expect shown yes
expect never warned anything
