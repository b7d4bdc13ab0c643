role: certbot
version: 3
description: Certificates from Let's Encrypt for the sites of nginx, with automatic renewal.
requires: [nginx]
values:
  # Set true to accept the certificate authority's terms of service.
  agree_to_terms: ~
  # The contact address of a new account at the certificate authority.
  email: ""
  # The ACME directory of the certificate authority.
  server: https://acme-v02.api.letsencrypt.org/directory
  # The certificates, by DNS name. The site of nginx with the same name gets HTTPS. Each name must lead to port 80 of this host.
  certificates:
    "*":
      # Further DNS names, which must include the aliases of the site.
      aliases: []
constraints:
  agree_to_terms: {kind: boolean, choices: [true], message: The certificate authority issues nothing unless you accept its terms.}
  email: {kind: email, optional: true}
  server: {kind: url, pattern: 'https://[^#;]+'}
  certificates: {keys: {kind: dns_name, pattern: '[^A-Z]+', max_length: 200, message: Write a DNS name in lower case. A challenge over HTTP cannot prove a wildcard.}}
  certificates.*.aliases: {max_length: 99}
  certificates.*.aliases.*: {kind: dns_name}
resources:
  - {type: package, names: [ca-certificates, certbot]}
  - {type: directory, path: /var/www/acme, parents: true}
  # A cleanup runs no command, so this reloads nginx when it removes the file of a retired certificate.
  - type: file
    path: /etc/systemd/system/certbot-nginx.path
    content: |
      [Path]
      PathChanged=/etc/letsencrypt/nginx
      Unit=nginx-reload.service
      [Install]
      WantedBy=multi-user.target
  - {type: systemd_unit, name: certbot-nginx.path, state: started, enabled: true}
  - {type: file, path: /usr/local/sbin/certbot-check-names, source: certbot-check-names, mode: "0755"}
  - type: file
    path: /etc/letsencrypt/nginx/challenge.inc
    parents: true
    content: |
      location ^~ /.well-known/acme-challenge/ {
        root /var/www/acme;
        auth_basic off;
        allow all;
      }
    validate: nginx -t
  # Without a default server, nginx would answer every name with the first site that has a certificate.
  - type: file
    path: /etc/letsencrypt/nginx/default.inc
    parents: true
    content: |
      listen 443 ssl default_server;
      listen [::]:443 ssl default_server;
      ssl_protocols TLSv1.2 TLSv1.3;
      ssl_reject_handshake on;
    validate: nginx -t
  - type: file
    path: /etc/letsencrypt/renewal-hooks/deploy/nginx
    parents: true
    mode: "0755"
    content: |
      #!/bin/sh
      exec systemctl restart nginx-reload.service
  - {type: systemd_unit, name: certbot.timer, state: started, enabled: true}
  - {type: file, path: /usr/local/sbin/certbot-obtain, source: certbot-obtain, mode: "0755"}
  # Each certificate has a unit. Unlike a command, a unit that fails does not hold back the rest of the role.
  - for_each: certificates
    resources:
      - {type: file, path: "/etc/letsencrypt/requests/${each:key}.ini", parents: true, template: request.ini.tmpl}
      # certbot delete removes this directory, so the next apply obtains the certificate again.
      - {type: directory, path: "/etc/letsencrypt/live/${each:key}", parents: true, mode: keep}
      - type: file
        path: /etc/systemd/system/certbot-obtain-${each:key}.service
        content: |
          [Unit]
          Description=Obtain the certificate ${each:key}
          Wants=network-online.target
          After=network-online.target nginx.service
          [Service]
          Type=oneshot
          RemainAfterExit=true
          ExecStart=/usr/local/sbin/certbot-obtain ${each:key}
          [Install]
          WantedBy=multi-user.target
      - {type: file, path: "/etc/letsencrypt/sites/${each:key}.conf", parents: true, template: site.conf.tmpl, validate: nginx -t}
      - type: file
        path: /etc/letsencrypt/nginx/${each:key}.conf
        content: |
          # This pattern matches only while the certificate exists. Without it, nginx starts and serves the site with plain HTTP.
          include /etc/letsencrypt/archive/${each:key}/../../sites/${each:key}[.]conf;
        validate: nginx -t
  - type: command
    id: command:certbot-challenge
    run: systemctl restart nginx-reload.service
    run_on: ["file:/etc/letsencrypt/nginx/**", "file:/etc/letsencrypt/sites/**"]
  - type: systemd_unit
    for_each: certificates
    name: certbot-obtain-${each:key}.service
    state: started
    enabled: true
    restart_on: ["file:/etc/letsencrypt/requests/${each:key}.ini", "directory:/etc/letsencrypt/live/${each:key}", "file:/etc/nginx/conf.d/sites.conf"]
