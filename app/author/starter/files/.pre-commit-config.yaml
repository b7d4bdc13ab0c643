# Hooks for https://pre-commit.com. After `pre-commit install`, they run before every commit. gyrum must be installed. pre-commit
# downloads and builds yamlfmt once.
repos:
  - repo: local
    hooks:
      - id: yamlfmt
        name: yamlfmt
        description: formats the manifests; the settings are in .yamlfmt
        language: golang
        additional_dependencies: [github.com/google/yamlfmt/cmd/yamlfmt@v0.21.0]
        entry: yamlfmt
        types: [yaml]
        pass_filenames: false # .yamlfmt lists the files
      - id: gyrum-lint
        name: gyrum lint
        description: finds errors and likely problems in the whole catalog
        language: system
        entry: gyrum lint --catalog .
        pass_filenames: false
        always_run: true # pre-commit would skip the hook if a commit only deletes files
