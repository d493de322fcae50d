# Proxmox VE 8 cannot disarm HA, and HA manages a guest.
# The stop is refused, with the commands that take the guest out of HA.
# Once a person has done that, the same order is carried out.

nodes 3
channels oncall ops
cluster-stop allowed
processor pve1 runs 8.4.1
processor pve2 runs 8.4.1
processor pve3 runs 8.4.1
vm 101 on pve1 ha
vm 102 on pve2
at 10s ask cluster stop power-off
at 2m human ha 101 ignored
at 3m ask cluster stop power-off
until cluster-stopped
expect request 1 refused
expect says "--state ignored"
expect never did anything before 3m
expect request 2 accepted
expect never did disarm_ha
expect node pve1 is off
