# shellcheck shell=bash
# The stages of the tier "quick". Sourced by tests/run.
# shellcheck disable=SC2154 # tests/run and the earlier tiers set the shared variables.

#     tier       name           limit      needs command
stage quick,full fmt            "$patient" ''    tests/runner/lint format
stage quick      sample.tests   "$patient" ''    "${any_profile[@]}" -- "${untimed[@]}"
# The whole story of a failed fan.
stage quick      sample.demo    "$patient" ''    bash -o pipefail -c \
    'cargo build --locked --bin pitlane && target/debug/pitlane demo --json | grep -c .'
