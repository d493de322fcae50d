# On pve2 the upgrade would remove proxmox-ve, and the lists of pve3 are five days old.
# The round is refused with both reasons.
# No guest moves.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
system pve2 removes proxmox-ve
system pve3 lists aged 5
at 10s round begin
at 1m round show
until closed
expect round 1 is refused
expect never did anything
