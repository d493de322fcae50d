# A node that the API put into maintenance never comes back and is retired. There is no helper.
# The maintenance stays to be undone, the operator gets the command, and the case closes once a person has run it.
# Otherwise HA would keep a request that nobody remembers, or pitlane would call a dead node for ever.

nodes 4
no-hand
maintenance-api
channels pager mail
node pve1 runs 9.3.0
node pve2 runs 9.3.0
node pve3 runs 9.3.0
node pve4 runs 9.3.0
vm 101 on pve2 ha
at 1m ask drain pve2 yes
after handed-over 1m dies pve2
after handed-over 10m ask abort "the board is dead"
after handed-over 11m ask hands-off
after handed-over 12m ask retire "the board is dead"
after handed-over 15m page pve2
after handed-over 20m human maintenance off pve2
until closed
expect guest 101 runs on pve1
expect told about no-maintenance-call
expect never journal closed before "human maintenance off"
