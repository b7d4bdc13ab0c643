role: nginx
version: 3
description: Static sites and reverse proxies on nginx.
values:
  # The sites, by DNS name. Other names get 404 over HTTP and no HTTPS connection. Debian's default site is turned off.
  sites:
    "*":
      # The directory to serve. By default, the role creates /srv/www/NAME.
      root: ""
      # A URL to pass requests to instead, such as http://127.0.0.1:8000.
      proxy: ""
      # Further DNS names.
      aliases: []
      # The paths of a certificate chain and its key on the host. With them, HTTP redirects to HTTPS.
      # Without them, the site uses the certificate of its name from the role certbot, if there is one.
      certificate: ""
      certificate_key: ""
      # Further directives for the server block.
      extra: ""
  # Further directives for the http block.
  http_extra: ""
constraints:
  sites: {keys: {kind: dns_name, pattern: '[^A-Z]+', max_length: 200, message: Write a DNS name in lower case. A name with * can be an alias.}}
  sites.*.root: {kind: absolute_path, optional: true, pattern: '(/[^"\\$/]{0,255})+', message: 'nginx would interpret quotes, backslashes and dollar signs. A directory name has at most 255 characters.'}
  sites.*.proxy: {optional: true, pattern: 'https?://([A-Za-z0-9_.-]+|\[[0-9A-Fa-f:.]+\])(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?(/[A-Za-z0-9_./~%+-]*)?|http://unix:/[A-Za-z0-9_./@:-]+', message: 'Write a URL such as http://127.0.0.1:8000 or http://unix:/run/app.sock.'}
  sites.*.aliases.*: {pattern: '(\*\.)?[A-Za-z0-9-]{1,63}(\.[A-Za-z0-9-]{1,63})*', max_length: 253, message: Write a DNS name. It can begin with *.}
  sites.*.certificate: {kind: absolute_path, optional: true, pattern: '[^"\\$]+', message: nginx would interpret quotes and backslashes and dollar signs.}
  sites.*.certificate_key: {kind: absolute_path, optional: true, pattern: '[^"\\$]+', message: nginx would interpret quotes and backslashes and dollar signs.}
  sites.*.extra: {kind: text}
  http_extra: {kind: text}
resources:
  - {type: package, name: nginx}
  - for_each: sites
    resources:
      - {type: directory, when: {'each:value.root': "", 'each:value.proxy': ""}, path: "/srv/www/${each:key}", parents: true, owner: keep, group: keep}
  - {type: symlink, path: /etc/nginx/sites-enabled/default, state: absent}
  - {type: file, path: /etc/nginx/conf.d/sites.conf, template: sites.conf.tmpl}
  - type: systemd_unit
    name: nginx.service
    state: started
    enabled: true
    # nginx only warns about a name that two sites have, and ignores one of them.
    validate: |-
      nginx -t || exit
      nginx -t 2>&1 | grep 'conflicting server name' >&2 || exit 0
      echo 'give each name to only one site' >&2
      exit 1
    reload_on: ["file:/etc/nginx/**"]
    health: {http: "http://127.0.0.1/", status: 404}
  # nginx reads a certificate only at a reload, whoever replaces the file. The pause lets the writer also replace the key.
  - type: file
    path: /etc/systemd/system/nginx-reload.service
    content: |
      [Unit]
      Description=Reload nginx for a new certificate
      StartLimitIntervalSec=0
      [Service]
      Type=oneshot
      ExecStart=/usr/bin/sleep 2
      ExecStart=/usr/sbin/nginx -t -q
      ExecStart=/usr/bin/systemctl try-reload-or-restart nginx.service
  - for_each: sites
    resources:
      - type: file
        when: {'each:value.certificate': {set: true}}
        path: /etc/systemd/system/nginx-certificate-${each:key}.path
        content: |
          [Path]
          PathChanged=${each:value.certificate|systemd}
          PathChanged=${each:value.certificate_key|systemd}
          Unit=nginx-reload.service
          [Install]
          WantedBy=multi-user.target
      - {type: systemd_unit, when: {'each:value.certificate': {set: true}}, name: "nginx-certificate-${each:key}.path", state: started, enabled: true}
