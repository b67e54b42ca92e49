# Runs .ci/run for each push and each pull request. Every night, for each tag and on request, it also
# runs `.ci/run --all` and each part of `.ci/run --long`.
name: CI
on:
  push:
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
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
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - id: list
        shell: bash
        run: |
          arguments='[""]'
          if [[ $GITHUB_EVENT_NAME =~ ^(schedule|workflow_dispatch)$ || $GITHUB_REF_TYPE = tag ]]; then
            arguments=$(.ci/run --parts | jq --raw-input '"--long " + .' |
              jq --slurp --compact-output '["", "--all"] + .')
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
    timeout-minutes: 120
    container:
      image: node:26-bookworm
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
          go-version: "1.27"
          cache: false
      # .ci/run installs the Kubernetes API server and Helm from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      # The checkout belongs to another user than root, who runs the container.
      - run: git config --global --add safe.directory '*'
      - run: .ci/run ${{ matrix.arguments }}
