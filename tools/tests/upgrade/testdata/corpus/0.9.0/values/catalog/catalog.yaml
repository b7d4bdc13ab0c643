roles: [host, site, banner]
groups:
  # The narrowest group wins, wherever it stands.
  - where: {env: prod}
    values: {host: {domain: prod.example.org, limits: {workers: 4}}}
  - where: {env: prod, site: fra}
    values: {host: {domain: fra.example.org}}
  - where: {}
    values: {host: {domain: example.org, admins: [ann, bob], limits: {workers: 2, files: 512}}}
