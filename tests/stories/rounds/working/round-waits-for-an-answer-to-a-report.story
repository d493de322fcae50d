# The proof of a round fails, and its technician reports damage; then the round is stopped.
# The round: its node does not return, and no other leaves, before the answer. While the helper works there is no conversation.
# It would hurt if stopping a round gave a damaged node back.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
system all offers kernel 7.0.14-2-pve
at 10s round begin "nodes: [pve1, pve2]" "soak: 2m"
after handed-over 1s ask report more-damage "too early"
after proving 1m alarm pve1 FAN3
after handed-over-2 1m ask report more-damage "the fan cage is bent"
after handed-over-2 2m clears pve1 FAN3
after handed-over-2 3m ask done
after handed-over-2 4m round stop
after handed-over-2 5m ask abort "enough"
after handed-over-2 6m ask hands-off
after handed-over-2 30m ask go-on "It may run like that"
until 1h
expect never migrate any to pve1 before "ask go-on"
expect migrate any to pve1
expect never did upgrade on=pve2
