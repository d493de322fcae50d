# A person drains and returns each of three nodes within hours, although one drain a day is allowed.
# The daily limit, which is for alerts only.
# It would hurt if the smallest cluster were left with mixed versions.

nodes 3
budget drains 1
soak 10s
vm 101 on pve1
at 1m ask drain pve1 yes
after case-1:handed-over 1m ask case 1 done
after case-1:closed 1m ask drain pve2 yes
after case-2:handed-over 1m ask case 2 done
after case-2:closed 1m ask drain pve3 yes
after case-3:handed-over 1m ask case 3 done
until 1h
expect journal drain-begins 3
expect guests as before
