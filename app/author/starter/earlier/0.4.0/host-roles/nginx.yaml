role: nginx
version: 2
description: Static sites and reverse proxies on nginx.
values:
  # The sites, by DNS name. Other names get 404. Debian's default site is turned off.
  sites:
    "*":
      # The directory to serve. By default, the role creates /srv/www/NAME.
      root: ""
      # A URL to pass requests to instead, such as http://127.0.0.1:8000.
      proxy: ""
      # Further DNS names.
      aliases: []
      # The paths of a certificate chain and its key on the host. With them, HTTP redirects to HTTPS.
      certificate: ""
      certificate_key: ""
      # Further directives for the server block.
      extra: ""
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
    validate: nginx -t
    reload_on: ["file:/etc/nginx/**"]
    health: {http: "http://127.0.0.1/", status: 404}
