# A page shows a short pause. A colleague adds an emergency stop, and then the old page sends Resume.
# The request is refused, and nothing moves, also not in the turn that refuses it. A new page lifts both pauses.
# It would hurt if somebody lifted a stop that they never saw.

nodes 3
mode approve
vm 101 on pve2
at 0s ask by day pause lunch
at 10s ask drain pve2 yes
at 1m page loads pause
at 2m ask by night pause storage
at 170s page sends
at 3m ask by day resume
at 4m page loads pause
at 290s page sends
at 5m ask by day resume
until 8m
expect never did anything before 5m
expect case 1 is handed-over
