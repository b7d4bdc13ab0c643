role: web
version: 2
description: Sites on nginx. Each host has a different port and sites.
values:
  port: 8080
  sites:
    "*": {root: ~}
resources:
  - {type: package, name: nginx}
  - for_each: sites
    resources:
      - {type: directory, path: "${each:value.root}"}
      - type: file
        path: /etc/nginx/conf.d/${each:key}.conf
        content: |
          server { listen ${value:port}; server_name ${each:key}; root ${each:value.root}; }
  - type: systemd_unit
    name: nginx.service
    state: started
    enabled: true
    validate: nginx -t
    reload_on: ["file:/etc/nginx/**"]
