# A VM crashes two minutes after its case has closed. Another is stopped by its owner.
# Only the first pages. No case owes it, so pitlane leaves it off, and tells when it runs again.
# It would hurt if the crash went unnoticed, or if a person's own stop woke somebody.

nodes 3
channels pager ops
soak 1m
vm 101 on pve2
vm 102 on pve2
at 10s ask drain pve2 yes
after handed-over 1m ask done
at 5m guest 101 crashes
at 5m human stops 102
at 20m human starts 101
until 22m
expect journal closed before "101 crashes"
expect paged about after-move-101 within 45s of "101 crashes"
expect paged 1
expect told about recovered-101
expect never did start
