name: CI

on:
  push:
    branches: [main]
  pull_request:
  # These two run all shares of the tests on real hosts.
  schedule:
    - cron: "17 3 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ contains('schedule workflow_dispatch', github.event_name) && 300 || 90 }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the version and the changed tests follow from the history
          persist-credentials: false
      - name: Read the Go version of the committed module digests
        id: go
        run: echo "version=$(sed 's/^go//' plugins/dist/GOVERSION)" >>"$GITHUB_OUTPUT"
      - uses: actions/setup-go@v6
        with:
          go-version: ${{ steps.go.outputs.version }}
          cache-dependency-path: "**/go.sum"
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2 # for the current Compose
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/run
        env:
          GYRUM_SHARE: ${{ contains('schedule workflow_dispatch', github.event_name) && 'all' || '' }}
          # After the first push or a forced push, the clone has no earlier commit of the branch.
          GYRUM_SINCE: ${{ github.event.pull_request.base.sha || (!github.event.created && !github.event.forced && github.event.before) || '' }}
      - run: make vulncheck
        if: ${{ !cancelled() }}
