# shellcheck shell=bash
# The stages of the tier "long". Sourced by tests/run.
# shellcheck disable=SC2154 # tests/run and the earlier tiers set the shared variables.

# long NAME NEEDS COMMAND...: declares a long stage. Each is sized for less than 30 minutes on two idle cores.
long() { stage long "$1" 45m "${@:2}"; }

# long_in_parts NAME PARTS NEEDS VARIABLE=VALUE... COMMAND...: declares NAME.1 to NAME.PARTS, which share the runs of the crash tests.
long_in_parts() {
    local part
    for ((part = 1; part <= $2; part++)); do long "$1.$part" "$3" env "PITLANE_PART=$part/$2" "${@:4}"; done
}

# Needs access to the RustSec database.
long advisories '' tests/lab/tool cargo-deny --locked --workspace check advisories
long gate_rules '' tests/mutating/gate-rules
long package_build install tests/lab/package-test --build-only
long package.debian package_build tests/lab/package-test --packages target/release-files
# apt install, init, drain and done at a terminal, with the shipped soak of ten minutes.
long package.first_drain 'package_build build' tests/lab/package-test --first-drain --packages target/release-files
# Its first run builds release 1.2.0 from git's history.
long package.upgrade 'package_build build' tests/lab/package-test --upgrade --packages target/release-files
long package.cargo_install install tests/lab/package-test --cargo-install
# The chart's image and the commands of its README, on a real Kubernetes.
long kubernetes 'package_build build helm_tool' tests/lab/kubernetes-test
long restore install tests/lab/restore-test
# The script for rounds with real apt, sshd and systemd: upgrades, reboots, power cuts.
for suite in bookworm trixie; do long work.$suite install tests/lab/work-test --suite $suite; done

# The long end-to-end tests, one at a time.
serial=("${ignored[@]}" --test-threads=1)
long long_end_to_end.rounds "$labs" "${serial[@]}" end_to_end::rounds::long_
long long_end_to_end.ceph "$labs ceph_chroot" "${serial[@]}" end_to_end::ceph_verdict::long_
long long_end_to_end.hardware "$labs" "${serial[@]}" end_to_end::alarm_chain::{power_supplies,memory,disks,hot_room}::long_
long long_end_to_end.alarms "$labs" "${serial[@]}" end_to_end::alarm_chain::{alertmanagers,prometheus,silences,two_nodes}::long_
long long_end_to_end.monitor "$labs" "${serial[@]}" end_to_end::monitor::{in_band,ipmi,redfish}::long_ contracts::redfish_
long long_end_to_end.outages "$labs" "${serial[@]}" end_to_end::{host_failures,network,recovery_power}::long_
long long_end_to_end.others "$labs" "${serial[@]}" ::long_ \
    --skip=end_to_end::{rounds::,ceph_,alarm_chain::,host_failures::,network::,failover::,monitoring_systems::,monitor::}
# The other stages run Ceph 20. These run the same tests against the oldest release that pitlane supports.
stage long ceph_18.chroot "$patient" install env PITLANE_CEPH=18 tests/lab/ceph-lab prepare
long ceph_18.tests "$labs ceph_18.chroot" env PITLANE_CEPH=18 "${ignored[@]}" "${real_ceph[@]}" --test-threads=1
# Real Zabbix and Icinga 2 with the shipped recipes. No other stage needs their packages.
stage long monitoring_packages "$patient" install tests/lab/install monitoring-systems
long monitoring_systems "$labs monitoring_packages" "${serial[@]}" end_to_end::monitoring_systems::real_systems::
# From `init` to the repair of a fan, which pitlane sees through /dev/ipmi0 of a node in QEMU.
stage long qemu_packages "$patient" install tests/lab/install qemu
long in_band 'build qemu_packages' env PITLANE_PROGRAM=target/sim/pitlane tests/lab/in-band-test
# Restore tests, the monthly report and a failed node's page, in the demo with a real browser.
long recovery_pages "$browser" "$python" tests/pages/recovery.py demo target/sim/pitlane
# Schedules, and a scheduled update from its plan to its report, in the demo with a real browser.
long round_pages "$browser" "$python" tests/pages/rounds.py demo target/sim/pitlane
# The first screen of six pages for bad days, on a desktop and on a phone.
long layouts "$browser" "$python" tests/pages/layouts.py target/sim/pitlane
# The real program, killed 200 times in front of servers that speak HTTP and ssh.
long kills "$labs" env PITLANE_KILLS=200 "${ignored[@]}" end_to_end::kills:: --nocapture
# `drain` and `done` without a service, killed 100 times.
long command_kills "$labs" env PITLANE_KILLS=100 "${ignored[@]}" end_to_end::command_kills:: --nocapture
# Two and three instances over one PostgreSQL, killed, stopped and cut off: 300 seeds.
for part in {1..6}; do
    long "instances.$part" "$labs" env PITLANE_SEATS=50 PITLANE_SEATS_FROM=$(((part - 1) * 50)) PITLANE_SEATS_BESIDE=6 \
        "${ignored[@]}" end_to_end::failover::long_ --nocapture
done

# These stages take millions of turns, so they use a release build, which also samples nothing.
long release_build '' "${any_profile[@]}" --release --test all --test stories --test generated --no-run
long leases release_build "${release[@]}" leases:: --include-ignored
long all_stories.histories release_build "${any_profile[@]}" --release --test stories
long all_stories.others 'release_build install' "${release[@]}" stories:: --skip stories::crash::
long_in_parts all_crashes 10 release_build "${release[@]}" stories::crash::
# 20,000 sequences. Each part must reach every pair of an activity and a trouble.
for part in {1..4}; do
    long "all_sequences.$part" release_build env PITLANE_SEQUENCES=5000 PITLANE_SEQUENCES_FROM=$(((part - 1) * 5000)) \
        "${any_profile[@]}" --release --test generated -- sequences:: --show-output
done
# 2,000 clusters whose guests have changed since their backups.
long all_sequences.restores release_build env PITLANE_CLUSTERS=2000 \
    "${any_profile[@]}" --release --test generated -- clusters::changed_guests --show-output
# Stories and crashes over the real stores. All pairs would take hours there: every single crash, every eleventh pair and 200 seeds.
for store in sqlite postgres; do
    long $store 'release_build install' env PITLANE_STORE=$store "${any_profile[@]}" --release --test stories
done
sample=(PITLANE_PAIRS_APART=11 PITLANE_SEEDS=200 "${release[@]}" stories::crash:: --test-threads=1)
long sqlite_crashes 'release_build install' env PITLANE_STORE=sqlite "${sample[@]}"
long_in_parts postgres_crashes 4 'release_build install' PITLANE_STORE=postgres "${sample[@]}"
