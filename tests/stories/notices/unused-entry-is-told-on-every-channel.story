# The service has started without its paging channel, which has a mistake.
# A page alone would reach nobody.
# So the notice goes to the other channels too, and only once.

nodes 3
channels pager ops
unused-entry "notify.channels.pager is not used: its token file is missing"
until 5m
expect paged about configuration
