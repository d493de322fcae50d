# Every night: the tests that race a clock or need real services, and generated inputs that no run has tried before.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    container:
      image: rust:1.100-bookworm
      # The labs mount file systems and make network namespaces, and their daemons need a first process that reaps them.
      options: --privileged --init
    env:
      PROPTEST_RNG_SEED: ${{ github.run_number }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      # helm and actionlint are built from source.
      - uses: actions/setup-go@v5
        with:
          go-version: stable
          cache: false
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - name: Prepare
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          rustup component add clippy rustfmt
      - name: Run the two commands of README
        run: |
          cargo run -- demo
          tests/run
      - name: Test with real services
        if: ${{ !cancelled() }}
        run: tests/run full ci real recovery_pages round_pages
      - name: Play 1,000 fresh sequences
        if: ${{ !cancelled() }}
        run: PITLANE_SEQUENCES=1000 PITLANE_SEQUENCES_FROM=$((GITHUB_RUN_NUMBER * 1000)) tests/run generated.sequences
      - name: Judge 500 fresh clusters
        if: ${{ !cancelled() }}
        run: PITLANE_CLUSTERS=500 PITLANE_CLUSTERS_FROM=$((GITHUB_RUN_NUMBER * 1000)) tests/run generated.clusters
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: test-logs
          path: |
            target/test-logs
            target/tmp/sequences
