# shellcheck shell=bash
# The stages of the tier "ci". Sourced by tests/run.
# shellcheck disable=SC2154 # tests/run and the earlier tiers set the shared variables.

stage ci install_base  "$patient" ''           tests/lab/install base
stage ci python        "$patient" install_base tests/lab/install-python
stage ci clippy        "$patient" ''           cargo clippy --workspace --locked --all-targets -- -D warnings
stage ci shellcheck    "$patient" install_base tests/runner/lint shell
# This perlcritic takes signatures for prototypes.
stage ci perlcritic    "$patient" install_base perlcritic --stern --exclude ProhibitSubroutinePrototypes \
    src/adapters/helper/{pitlane-arm-ha,pitlane-work,PitlaneWork,pitlane-restore,PitlaneRestore}
stage ci python_lint   "$patient" python       tests/runner/lint python
stage ci filters       "$patient" 'build install_base' tests/runner/check-filters
stage ci helper        "$patient" install_base tests/lab/helper-test
stage ci work_quick    "$patient" install_base tests/lab/work-test --quick
stage ci restore_quick "$patient" install_base tests/lab/restore-test --quick
# The program from outside, and whatever no other stage runs.
stage ci program       "$patient" build "${integration[@]}" --skip={tidy,stories,contracts,leases,end_to_end}:: "${untimed[@]}"
# Every single crash, and a sample of pairs and seeds (tests/stories/crash).
stage ci crashes       "$patient" build "${integration[@]}" stories::crash:: --show-output
stage ci generated.clusters "$patient" build "${cargo_test[@]}" --test generated -- clusters:: --skip healthy:: --show-output
