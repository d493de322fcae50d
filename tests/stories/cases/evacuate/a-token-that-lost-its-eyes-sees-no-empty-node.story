# Somebody takes the token's right to see guests away while the node is being drained.
# Emptiness; lists answer as before, with fewer rows.
# It would hurt if a shorter list were an empty node, and the machine were shown as safe to switch off.

nodes 3
vm 101 on pve2 gib 64
vm 102 on pve2
at 10s ask drain pve2 yes
after draining 5s lacks VM.Audit
after draining 2m page pve2
until 5m
expect never journal handed-over
expect never shown safe
