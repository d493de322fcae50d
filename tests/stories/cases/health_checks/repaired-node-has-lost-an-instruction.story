# pve1 returns with the same processor model, but without waitpkg.
# VM 101 has `cpu: host` and may use that instruction.
# It stays where it runs.

nodes 3
soak 1m
channels oncall ops
node pve1 flags +waitpkg
node pve2 flags +waitpkg
node pve3 flags +waitpkg
vm 101 on pve1
cpu host 101
at 10s ask drain pve1 yes
after handed-over 10s shuts-down pve1
after handed-over 2m boots pve1
after handed-over 5m ask done
after proving 3m ask accept cpu-flags "another processor"
after handed-over 1m node pve1 flags -waitpkg
until 20m
expect migrate 101 from pve1
expect never migrate 101 to pve1
