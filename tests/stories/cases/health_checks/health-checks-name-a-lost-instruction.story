# The processor has lost AES.
# The operators are paged, and no guest returns until it is back.
# In the end nothing is held.

nodes 3
soak 1m
channels oncall ops
vm 102 on pve1 ha
at 10s ask drain pve1 yes
after handed-over 2m ask done
after handed-over 1m node pve1 flags -aes
at 12m node pve1 flags +aes
until closed
expect never migrate any to pve1 before 12m
expect guest 102 runs on pve1
expect paged about node-differs
expect nothing held
