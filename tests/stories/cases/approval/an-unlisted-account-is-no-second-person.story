# A policy wants two people. The drain is asked for and approved with a Proxmox account that the configuration does not list.
# A token, another realm and a single sign-on account may all be that same person, so only another account of the realm counts.
# Otherwise one person with two logins could approve their own plan twice.

nodes 3
ceph 2
mode approve
second-person
vm 101 on pve2 ha
at 1m ask by proxmox:alice@pve drain pve2
at 3m ask by proxmox:alice@pve approve
at 4m ask by alice approve
at 5m ask by proxmox:root@pam approve
at 6m ask by oidc:a.smith@example.org approve
at 8m ask by proxmox:bob@pve approve
until 12m
expect journal refused 3
expect never journal drain-begins before "bob@pve approve"
expect journal drain-begins
