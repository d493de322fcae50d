# shellcheck shell=bash
# The stages of the tier "real". Sourced by tests/run.
# shellcheck disable=SC2154 # tests/run and the earlier tiers set the shared variables.

stage real install    "$patient" install_base tests/lab/install
stage real helm_tool  "$patient" ''      tests/lab/tool helm version
stage real chroots    "$patient" install bash -c 'tests/lab/rt-lab prepare && tests/lab/redmine-lab prepare'
stage real ceph_chroot "$patient" install tests/lab/ceph-lab prepare
stage real actionlint "$patient" install tests/lab/tool actionlint .github/workflows/*.yml
stage real deny       "$patient" ''      tests/lab/tool cargo-deny --locked --workspace check licenses bans sources
stage real runner     5m       ''      tests/runner/self-test
stage real sshd_lab   5m       install tests/lab/sshd-test
stage real ipmi_read  5m       install tests/lab/ipmi-read-test

labs='build install python helm_tool'
ignored=("${integration[@]}" --ignored)
# The names of the end-to-end tests that only the long stages run begin with `long_`.
short=("${ignored[@]}" --skip=::long_)
stage real helm          30m "$labs" tests/helm/run
stage real real_modules  20m "$labs" "${cargo_test[@]}" --lib --test all -- --ignored ::real::
stage real timed         20m build "${cargo_test[@]}" --lib --test all -- --ignored ::timed:: --skip ::first_week:: --skip ::real::
# Drains at a terminal, with and without the service.
stage real first_week    30m "$labs" "${ignored[@]}" frontends::timed::first_week:: --skip ::real::
# Real systems other than Ceph. These tests wait more than they compute, so several run at a time on two cores.
real_ceph=(end_to_end::ceph_ end_to_end::fan_story::)
real_tickets=(end_to_end::{rt,redmine}_real::)
stage real end_to_end.services 40m "$labs" "${short[@]}" end_to_end:: \
    "${real_ceph[@]/#/--skip=}" "${real_tickets[@]/#/--skip=}" --skip=end_to_end::cluster_suite:: --test-threads=3
# The suite for real clusters, against the simulated one.
stage real cluster_suite 20m 'build install' "${short[@]}" end_to_end::cluster_suite:: --test-threads=4
stage real end_to_end.tickets 20m 'build chroots' "${short[@]}" "${real_tickets[@]}" --test-threads=1
browser='build install python'
# The web pages in a real browser, in front of the demo's cluster.
stage real pages         20m "$browser" "$python" tests/pages/walk.py target/sim/pitlane
# Forms that a browser sends after somebody else has changed their subject.
stage real old_pages     10m "$browser" "$python" tests/pages/old_pages.py target/sim/pitlane
# Pages that stay open, and the forms on them.
stage real open_pages    15m "$browser" "$python" tests/pages/open_pages.py target/sim/pitlane
# Every form of the demo's pages, sent from an old page.
stage real forms         15m "$browser" "$python" tests/pages/forms.py target/sim/pitlane
# The status page during an incident, with the real program, rsync, git, feed readers and a browser.
stage real status_page   10m "$browser" "$python" tests/pages/status.py target/sim/pitlane
stage real ceph          25m "$labs ceph_chroot" "${short[@]}" "${real_ceph[@]}" --test-threads=1
