role: app
version: 1
description: A stand-in for an application on the private network, and the host's metrics.
values: {}
resources:
  - {type: package, names: [nginx, prometheus-node-exporter], recommends: false}
  - type: file
    path: /etc/nginx/conf.d/app.conf
    content: |
      server {
        listen ${host:values.private_address}:8080;
        return 200 "${host:name}\n";
      }
  - type: systemd_unit
    name: nginx.service
    state: started
    reload_on: ["file:/etc/nginx/conf.d/app.conf"]
