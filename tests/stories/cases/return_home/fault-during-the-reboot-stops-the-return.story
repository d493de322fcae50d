# A power supply fails while a rolling update reboots its node.
# The operator skips the node, which dismisses no fault.
# The guest stays away, and the case becomes the repair.

nodes 3
action drain for psu
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
system all offers kernel 7.0.14-2-pve
mode approve
system pve1 boots in 240
at 10s round begin "nodes: [pve1]"
after handed-over 3m alarm pve1 psu:PS1
after handed-over 4m round skip pve1
until 20m
expect never migrate 101 to pve1
expect case 1 is preparing
