# Hooks that other catalogs can use with https://pre-commit.com, see docs/ci.md. They run the installed gyrum and need no network.
# They have always_run, because pre-commit does not run a hook for files that a commit deletes, and a deleted role can break links.
- id: gyrum-validate
  name: gyrum validate
  description: finds errors in hosts, roles and the links between them
  language: system
  entry: gyrum validate
  pass_filenames: false
  always_run: true
- id: gyrum-lint
  name: gyrum lint
  description: finds the same errors as validate, and likely problems
  language: system
  entry: gyrum lint
  pass_filenames: false
  always_run: true
