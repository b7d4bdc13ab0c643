role: caddy
version: 5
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
constraints:
  email: {kind: email, optional: true}
  sites: {keys: {kind: dns_name}}
  sites.*.root: {kind: absolute_path, optional: true, pattern: '(/[^"\\{}/]{0,255})+', message: 'Caddy would interpret quotes, backslashes and braces. A directory name has at most 255 characters.'}
  sites.*.proxy: {optional: true, pattern: '((https?|h2c)://)?([A-Za-z0-9_.-]+|\[[0-9A-Fa-f:.]+\])?:[1-9][0-9]{0,4}|(https?|h2c)://[A-Za-z0-9_.-]+|unix//[A-Za-z0-9_./@-]+', message: 'Write an address such as 127.0.0.1:8000, https://app.example.org or unix//run/app.sock.'}
  sites.*.aliases.*: {pattern: '(\*\.)?[A-Za-z0-9-]{1,63}(\.[A-Za-z0-9-]{1,63})*', message: Write a DNS name. It can begin with *.}
  sites.*.extra: {kind: text}
resources:
  - {type: package, names: [ca-certificates, caddy]}
  - for_each: sites
    resources:
      - {type: directory, when: {'each:value.root': "", 'each:value.proxy': ""}, path: "/srv/www/${each:key}", parents: true, mode: keep, owner: keep, group: keep}
  - {type: file, path: /etc/caddy/Caddyfile, template: Caddyfile.tmpl}
  - type: systemd_unit
    name: caddy.service
    state: started
    enabled: true
    # Caddy's test creates the log files, which must belong to its user, and keys, which must not stay.
    validate: |-
      caddy version >/dev/null || exit
      as_caddy() { if [ "$(id -u)" = 0 ]; then runuser -u caddy -- "$@"; else "$@"; fi; }
      data=$(as_caddy mktemp -d) || exit
      trap 'rm -rf "$data"' EXIT
      as_caddy env HOME="$data" caddy validate --config /etc/caddy/Caddyfile
    # A reload fails if the running Caddy has another admin address, as it has after the installation.
    restart_on: ["file:/etc/caddy/**"]
    health: {http: "http://127.0.0.1/", status: 404}
