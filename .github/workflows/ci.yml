# Runs .ci/run for each push and each pull request, and its long form every night.
# The long form starts each mode of the simulator at a random seed, and prints that seed.
name: CI
on:
  push:
  pull_request:
  schedule:
    - cron: "17 2 * * *"
permissions:
  contents: read
jobs:
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    container:
      image: node:24-bookworm
      # The chaos runs need network namespaces and mounts.
      options: --privileged
    steps:
      - uses: actions/checkout@v4
        with:
          # The upgrade runs build commits of earlier releases.
          fetch-depth: 0
      # OpenSearch's client for Go needs a newer version than Debian's.
      - uses: actions/setup-go@v5
        with:
          go-version: "1.26"
          cache: false
      # .ci/run installs the Kubernetes API server and Helm from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      # The checkout belongs to another user than root, who runs the container.
      - run: git config --global --add safe.directory '*'
      - run: .ci/run ${{ github.event_name == 'schedule' && '--long' || '' }}
