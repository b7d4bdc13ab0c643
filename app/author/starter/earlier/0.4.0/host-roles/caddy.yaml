role: caddy
version: 1
description: Static sites and reverse proxies on Caddy, with automatic HTTPS.
values:
  # The address to which the certificate authority sends notices.
  email: ""
  # The sites, by DNS name. Other names get 404.
  sites:
    "*":
      # The directory to serve. By default, the role creates /srv/www/NAME.
      root: ""
      # An address to pass requests to instead, such as 127.0.0.1:8000.
      proxy: ""
      # Further DNS names.
      aliases: []
      # false serves plain HTTP.
      https: true
      # true uses Caddy's own certificate authority. A public one must reach the host by its names, on port 80 or 443.
      internal_ca: false
      # Further directives for the site block.
      extra: ""
resources:
  - {type: package, names: [ca-certificates, caddy]}
  - for_each: sites
    resources:
      - {type: directory, when: {'each:value.root': "", 'each:value.proxy': ""}, path: "/srv/www/${each:key}", parents: true, owner: keep, group: keep}
  - {type: file, path: /etc/caddy/Caddyfile, template: Caddyfile.tmpl}
  - type: systemd_unit
    name: caddy.service
    state: started
    enabled: true
    validate: caddy validate --config /etc/caddy/Caddyfile
    # A reload fails if the running Caddy has another admin address, as it has after the installation.
    restart_on: ["file:/etc/caddy/**"]
    health: {http: "http://127.0.0.1/", status: 404}
