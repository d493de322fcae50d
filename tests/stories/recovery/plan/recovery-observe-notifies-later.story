# In mode observe a red card is only journaled.
# When the mode allows notifications, it is sent.
# A stopped guest and one whose loss is accepted stay yellow.

nodes 3
channels pager ops
recovery accept 102
mode observe
vm 101 on pve2
vm 102 on pve2
stopped 103 on pve2
no-backup 101
no-backup 102
no-backup 103
at 5m mode approve
at 7m recovery cards
until 8m
expect never told about red-cards before "mode approve"
expect told about red-cards
