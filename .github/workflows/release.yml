# For a version tag: builds the files of a release, installs them in Debian 12 and 13, and attaches them to the tag's release.
name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      # A program built on Debian 12 runs on Debian 12 and 13.
      image: rust:1.95-bookworm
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
          name: release-files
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
          name: release-files
          path: release-files
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          awk -v heading="## ${GITHUB_REF_NAME#v}" '/^## / { inside = $0 == heading; next } inside' CHANGELOG.md >notes.md
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "pitlane ${GITHUB_REF_NAME#v}" --notes-file notes.md release-files/*
