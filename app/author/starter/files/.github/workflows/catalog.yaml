name: catalog
on: [push, pull_request]
permissions:
  contents: read
jobs:
  validate:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # ci/check compares roles with the branch into which the change will be merged
      # cue finds only some errors, and ci/check says what it has not checked. Add a step that installs gyrum to check
      # the rest. GitHub then shows the findings next to the lines, and each host's changes in the summary of the job.
      - uses: cue-lang/setup-cue@v1.0.1
        with:
          version: v0.17.1
      - run: ci/check
        env:
          CI_BASE: ${{ github.base_ref && format('origin/{0}', github.base_ref) }}
