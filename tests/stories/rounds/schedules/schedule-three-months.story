# A monthly schedule runs for three months: no packages, a library, a kernel, and new Proxmox packages while a fan fails and maintenance is planned.
# Every update finishes, customers are told once when they would notice, and a person is asked only for the Proxmox packages.
# Otherwise somebody would still have to look after the updates each month.

nodes 3
begins 2026-12-05T12:00:00Z
channels oncall ops
# To keep the story short, an idle pitlane polls only every third day, and when it is restarted.
quiet-turns 3d
soak 1m
when nights UTC mon-sun 22:00-24:00
rounds
when any
vm 101 on pve1
vm 201 on pve2
ct 202 on pve2
vm 301 on pve3
customer acme owns 202
customer clinic owns 101
restarts announced 3d go_on
system all check storage "drbdsetup events2 --now"
system all checks fail after boot for 1m
system all works for 10
system all boots in 20
schedule "every: second Tuesday" "plan_ahead: 7d" "in_place: true" "check: storage" "first: {soak: 20h}" "standing_approval: {changes: [packages, kernel], downtime: [restart]}"

# 8 December: there is nothing to install.
at 3d2h restart
at 3d10h restart

# 12 January: a library, which needs no drain.
at 20d system all publishes openssl 3.5.4-1
at 31d10h restart
at 38d2h restart
at 38d10h restart
at 39d10h restart

# 9 February: a kernel.
at 50d system all publishes kernel 7.0.14-2-pve
at 59d10h restart
at 66d2h restart
at 66d10h restart
at 67d10h restart

# 9 March: the standing approval does not cover Proxmox's packages.
at 80d system all publishes pve-manager 9.2.12
at 80d system all publishes kernel 7.0.16-1-pve
at 87d10h restart
at 88d round approve
at 94d2h restart
# A fan fails shortly before the window opens.
at 94d9h49m alarm pve1 FAN3
at 94d10h3m clears pve1 FAN3
at 94d10h3m ask done
at 94d10h5m restart
# New firmware for pve3 is planned for the second night.
at 95d9h50m ask plan pve3 in 5m for 30m yes
at 95d10h3m ask done
at 95d10h5m restart
at 96d round report
at 96d round expect finished 4 asked 1
until 96d
expect rounds 4
expect round 4 is finished
expect journal round-approved 1
