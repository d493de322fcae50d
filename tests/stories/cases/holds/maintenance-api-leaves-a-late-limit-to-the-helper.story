# The budget allows two nodes out and the helper one. A person's request for another node is still queued when the drain is approved.
# pitlane does not use the API, and shows the helper's refusal.
# Otherwise a limit that is reached after the verdict would be bypassed through the API.

nodes 5
maintenance-api
budget nodes 2
node pve1 runs 9.3.0
node pve2 runs 9.3.0
node pve3 runs 9.3.0
node pve4 runs 9.3.0
node pve5 runs 9.3.0
vm 101 on pve2 ha
at 61s human maintenance on pve5
at 62s ask drain pve2 yes
until 4m
expect never did maintenance_on
expect case 1 waits effect-fails
