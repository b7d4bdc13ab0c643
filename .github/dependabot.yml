version: 2
updates:
  # One pull request updates both modules, because tools requires the product and must stay tidy.
  - package-ecosystem: gomod
    directories: ["/", "/tools"]
    schedule:
      interval: monthly
    ignore:
      - dependency-name: gyrum.ai
    groups:
      go:
        patterns: ["*"]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
