# shellcheck shell=bash
# The stages of the tier "quick". Sourced by tests/run.
# shellcheck disable=SC2154 # tests/run and the earlier tiers set the shared variables.

#     tier       name           limit      needs        command
stage quick,full fmt            "$patient" ''           tests/runner/lint format
stage quick,full manual_words   "$patient" ''           tests/tidy/manual-words
stage quick      sample.build   "$patient" ''           "${any_profile[@]}" --no-run
stage quick      sample.unit    "$patient" sample.build "${any_profile[@]}" --lib -- "${untimed[@]}"
stage quick      sample.stories "$patient" sample.build "${any_profile[@]}" --test stories
# The whole story of a failed fan.
stage quick      sample.demo    "$patient" sample.build bash -o pipefail -c 'cargo run --quiet --locked -- demo --json | grep -c .'
