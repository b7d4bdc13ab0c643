name: Release

# docs/dev/packaging.md has the owner's steps.
on:
  push:
    tags: ["v[0-9]*"]
  workflow_dispatch: # a trial, which needs no tag and publishes nothing

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the version depends on the history and the tags
          persist-credentials: false
      - name: Read the Go version of the committed module digests
        id: go
        run: echo "version=$(sed 's/^go//' plugins/dist/GOVERSION)" >>"$GITHUB_OUTPUT"
      - uses: actions/setup-go@v6
        with:
          go-version: ${{ steps.go.outputs.version }}
          cache: false # a release uses nothing that another run has built
      - run: git checkout --detach HEAD^ && packaging/assets "$GITHUB_REF_NAME" # the tag's parent has the sources
        if: github.event_name == 'push'
      - run: make archives
        if: github.event_name == 'workflow_dispatch'
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: dist
          if-no-files-found: error
          overwrite: true # for a repeated job

  try:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        include:
          - {runner: ubuntu-24.04, mode: apply}
          - {runner: macos-15, mode: lint}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - run: packaging/try-archive ${{ matrix.mode }} dist

  publish:
    needs: try
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - run: packaging/publish "$GITHUB_REF_NAME" dist
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
