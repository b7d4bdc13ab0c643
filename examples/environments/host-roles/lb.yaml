role: lb
version: 1
description: HAProxy in front of the application hosts of its own environment.
values: {}
selections:
  backends: {role: app, labels: {env: "${host:labels.env}"}}
resources:
  - {type: package, name: haproxy}
  - {type: file, path: /etc/haproxy/haproxy.cfg, template: haproxy.cfg.tmpl}
  - type: systemd_unit
    name: haproxy.service
    state: started
    restart_on: ["file:/etc/haproxy/haproxy.cfg"]
