# Settings for those who use golangci-lint. The project's own checks are in make check.
version: "2"
linters:
  disable:
    - staticcheck # make static runs it
  exclusions:
    presets:
      - std-error-handling
    rules:
      # Releasing a lock only closes a file, and the preset exempts Close.
      - linters: [errcheck]
        source: 'defer (unlock|release|state\.LockDir)\('
      # record keeps the error, and the apply reports it later.
      - linters: [errcheck]
        path: engine/apply/
        source: 'r\.record\('
      # This only fills a cache. The later call for the same piece returns the error.
      - linters: [errcheck]
        path: remote/upload\.go
        source: 'go next\(\)'
