# One guest has no agent, and the agent of another stays silent.
# Both are restored, and their boot is not seen.
# They are yellow, nobody is paged, and their restore times count.

nodes 3
channels pager ops
recovery
vm 101 on pve2 disk 2
vm 102 on pve1 disk 4
restore-script
restore-tests agent-wait 1m
restore 101 no-agent
restore 102 silent-agent
at 8m recovery cards
until 9m
expect journal restore-tried result=boot-not-seen 2
expect never paged
