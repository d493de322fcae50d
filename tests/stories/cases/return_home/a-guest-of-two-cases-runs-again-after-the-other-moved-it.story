# A drain moves guest 101 to pve2. Then pve2 is drained too, and the guest is shut down on request.
# pve1 returns first, and its case moves the stopped guest home.
# The case that shut it down starts it at its own end.

nodes 5
budget nodes 2
budget drains 9
helper allows 2
soak 1m
vm 101 on pve1
vm 301 on pve3 gib 60
vm 401 on pve4 gib 60
vm 501 on pve5 gib 60
at 10s ask drain pve1 yes
after case-1:handed-over 1m ask drain pve2 yes shut-down 101
after case-2:handed-over 1m ask case 1 done
after case-2:handed-over 20m ask case 2 done
until closed
expect guests as before
