# Runs .ci/run for each push and each pull request, and each of its long parts every night.
# These start each mode of the simulator at a random seed, and print that seed.
name: CI
on:
  push:
  pull_request:
  schedule:
    - cron: "17 2 * * *"
permissions:
  contents: read
jobs:
  # Lists the arguments of .ci/run for each job.
  plan:
    runs-on: ubuntu-latest
    outputs:
      arguments: ${{ steps.list.outputs.arguments }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: |
          arguments='[""]'
          if [ "$GITHUB_EVENT_NAME" = schedule ]; then
            arguments=$(.ci/run --parts | jq --raw-input '"--long " + .' | jq --slurp --compact-output .)
          fi
          echo "arguments=$arguments" >> "$GITHUB_OUTPUT"
  ci:
    name: ci ${{ matrix.arguments }}
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        arguments: ${{ fromJSON(needs.plan.outputs.arguments) }}
    runs-on: ubuntu-latest
    timeout-minutes: 90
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
      - run: .ci/run ${{ matrix.arguments }}
