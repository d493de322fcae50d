# A person names a guest for a shutdown that is stopped already, and then one of another node.
# The first stays where it is and is never started; the second request is refused.
# It would hurt if a mistyped ID stopped or started a guest.

nodes 3
soak 10s
stopped 101 on pve2
vm 102 on pve2
vm 301 on pve3
at 30s ask drain pve2 yes shut-down 301
at 1m ask drain pve2 yes shut-down 101
after handed-over 1m ask done
until closed
expect never did shutdown
expect never did start
expect never migrate 101
expect cases 1
