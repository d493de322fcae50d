# shellcheck shell=bash
# The stages of the tier "full". Sourced by tests/run.
# shellcheck disable=SC2154 # tests/run and the earlier tiers set the shared variables.

stage full build     "$patient" ''    "${cargo_test[@]}" --lib --test '*' --no-run
stage full tidy      "$patient" build "${integration[@]}" tidy::
stage full unit      "$patient" build "${unit[@]}" "${untimed[@]}"
stage full stories.histories "$patient" build "${cargo_test[@]}" --test stories -- --show-output
stage full stories.others "$patient" build "${integration[@]}" stories:: --skip stories::crash:: "${untimed[@]}"
stage full contracts "$patient" build "${integration[@]}" contracts:: "${untimed[@]}"
stage full generated.healthy "$patient" build "${cargo_test[@]}" --test generated -- clusters::healthy:: --show-output
stage full generated.sequences "$patient" build "${cargo_test[@]}" --test generated -- sequences:: --show-output
stage full demo      "$patient" build bash -o pipefail -c 'target/sim/pitlane demo --json | grep -c .'
