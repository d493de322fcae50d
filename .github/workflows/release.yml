# For a version tag: builds the files of a release for amd64 and arm64, installs them in Debian 12 and 13, and attaches them to the
# tag's release.
name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  build:
    strategy:
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-24.04}
          - {architecture: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    container:
      # A program built on Debian 12 runs on Debian 12 and 13.
      image: rust:1.100-bookworm
      # The package test mounts file systems in its chroots.
      options: --privileged
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: azure/setup-helm@v4
      - name: Build
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          .ci/release "$GITHUB_REF_NAME"
      - name: Install, upgrade and purge the packages
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends mmdebstrap xz-utils
          tests/lab/package-test --packages target/release-files
      - uses: actions/upload-artifact@v4
        with:
          name: release-files-${{ matrix.architecture }}
          path: target/release-files
          if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          pattern: release-files-*
          path: built
      # Each build has the chart, the helper's package and its own checksums; the release has them once.
      - name: Join the builds
        run: |
          mkdir release-files
          for build in built/*; do
            (cd "$build" && sha256sum --check SHA256SUMS)
            cp "$build"/pitlane* release-files
          done
          cd release-files
          sha256sum pitlane* >SHA256SUMS
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          awk -v heading="## ${GITHUB_REF_NAME#v}" '/^## / { inside = $0 == heading; next } inside' CHANGELOG.md >notes.md
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "pitlane ${GITHUB_REF_NAME#v}" --notes-file notes.md release-files/*
