role: edge
version: 4
description: |
  A web server for two names, www.example.org (files) and api.example.org
  (the application on this host), and a refusal for every other name.

  nginx.conf is owned whole and includes vhosts.d, so that Debian's own
  sites-enabled with its symlinks plays no part. The certificate and its key
  are secrets by reference: edge-renew asks the issuer for a new pair when the
  old one runs out and leaves it where the references point, and the next
  apply puts it in place and reloads nginx.
requires: []
mutually_exclusive: []
resources:
  - {type: package, name: nginx}
  - {type: package, name: curl}
  - {type: package, name: openssl}
  - {type: package, name: ufw}

  # The firewall admits SSH and the web. The last entry enables it.
  - {type: ufw_rule, name: ssh, port: 22, proto: tcp}
  - {type: ufw_rule, name: web, port: "80,443", proto: tcp}
  - {type: ufw_rule, name: default, policy: deny}
  - {type: sysctl, name: net.ipv4.tcp_slow_start_after_idle, value: 0}

  # What is served.
  - {type: directory, path: /srv/www, source: www}

  # The pair that edge-renew keeps fresh. Only nginx's master reads it, as root.
  - {type: directory, path: /etc/nginx/tls, mode: "0700"}
  - type: file
    path: /etc/nginx/tls/example.org.pem
    content: {secret_ref: "file:/etc/gyrum/secrets/example.org.pem"}
    mode: "0600"
  - type: file
    path: /etc/nginx/tls/example.org.key
    content: {secret_ref: "file:/etc/gyrum/secrets/example.org.key"}
    mode: "0600"

  # nginx.
  - {type: file, path: /etc/nginx/nginx.conf, source: nginx.conf}
  - {type: file, path: /etc/nginx/conf.d/limits.conf, source: limits.conf}
  - {type: directory, path: /etc/nginx/snippets, source: snippets}
  - {type: directory, path: /etc/nginx/vhosts.d, source: vhosts.d, only_declared: true}
  - {type: directory, path: /etc/systemd/system/nginx.service.d}
  - {type: file, path: /etc/systemd/system/nginx.service.d/edge.conf, source: nginx-drop-in.conf}
  - type: systemd_unit
    name: nginx.service
    state: started
    enabled: true
    unit_file: /lib/systemd/system/nginx.service
    validate: nginx -t
    restart_on: ["package:nginx"]
    reload_on: ["file:/etc/nginx/**"]
    health: {tcp: 443}

  # Renewal.
  - type: env
    path: /etc/default/edge-renew
    mode: "0600"
    vars:
      ISSUER: https://issuer.example.org/v1/renew
      NAMES: www.example.org,api.example.org
      RENEW_WITHIN_DAYS: "21"
      ISSUER_TOKEN: {secret_ref: "exec:issuer-token"}
  - {type: file, path: /usr/local/sbin/edge-renew, source: edge-renew, mode: "0755"}
  - {type: file, path: /etc/systemd/system/edge-renew.service, source: edge-renew.service}
  - {type: file, path: /etc/systemd/system/edge-renew.timer, source: edge-renew.timer}
  - type: systemd_unit
    name: edge-renew.timer
    state: started
    enabled: true
    unit_file: /etc/systemd/system/edge-renew.timer
