# Three hosts in staging and production. Each fact stands once, as a value of the base role, host.
roles: [host, accounts, app, lb, monitoring]
defaults: [accounts, app]
groups:
  - where: {}
    values:
      host:
        domain: example.org
        subdomain: www
        admins:
          ann: {key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJfkNV4OS33ImTXvorZr72q4v5XhVEQKfvqsxOEJ/XaR ann}
          bob: {key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMJcFGeociWDz34hBjtmtHLAI9G/C35XjLitKNRPqE9X bob}
  # This group is narrower, so its value wins.
  - where: {env: staging}
    values:
      host:
        subdomain: staging
