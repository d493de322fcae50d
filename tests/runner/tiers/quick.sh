# shellcheck shell=bash
# The stages of the tier "quick". Sourced by tests/run.
# shellcheck disable=SC2154 # tests/run and the earlier tiers set the shared variables.

#     tier  name      limit      needs command
stage quick fmt       "$patient" ''    tests/runner/lint format
stage quick manual_words "$patient" '' tests/tidy/manual-words
stage quick build     "$patient" ''    "${cargo_test[@]}" --tests --no-run
stage quick tidy      "$patient" build "${integration[@]}" tidy::
stage quick unit      "$patient" build "${unit[@]}" "${untimed[@]}"
stage quick stories.histories "$patient" build "${cargo_test[@]}" --test stories -- --show-output
stage quick stories.others "$patient" build "${integration[@]}" stories:: --skip stories::crash:: "${untimed[@]}"
stage quick contracts "$patient" build "${integration[@]}" contracts:: "${untimed[@]}"
stage quick generated.healthy "$patient" build "${cargo_test[@]}" --test generated -- clusters::healthy:: --show-output
stage quick generated.sequences "$patient" build "${cargo_test[@]}" --test generated -- sequences:: --show-output
stage quick demo      "$patient" build bash -o pipefail -c 'target/debug/pitlane demo --json | grep -c .'
