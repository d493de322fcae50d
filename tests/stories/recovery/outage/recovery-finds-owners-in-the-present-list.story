# The list lacks a customer when the guests' recovery info is saved, and has them again before the node dies. A second owner is added after `recovery begin`.
# Both get their letter. Until then the plan and the ledger name the guest whose owner is not told.
# Otherwise customers would be down without a word, and nothing would say so.

nodes 3
channels pager ops
recovery rate pbs 100
ct 101 on pve2 disk 8
ct 102 on pve2 disk 8
customer acme owns 101
at 0s customers list loses acme
at 3m dies pve2
at 3m customers list gains acme owns 101
at 6m recovery begin pve2
at 8m recovery commands pve2
at 8m customers ledger
at 9m customers list gains bakery owns 102
at 11m customers ledger
until 12m
expect journal letters-written occasion=outage before "gains bakery"
expect journal letters-written occasion=outage after "gains bakery"
