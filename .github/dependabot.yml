version: 2
updates:
  # One pull request updates all modules, because they require each other and must stay tidy.
  - package-ecosystem: gomod
    directories: ["/bundle", "/cmd/*", "/cue", "/engine", "/examples/embed", "/fleet", "/internal", "/plugins", "/tools"]
    schedule:
      interval: monthly
    ignore:
      - dependency-name: "gyrum.ai/*"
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
