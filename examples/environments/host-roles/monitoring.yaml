role: monitoring
version: 1
description: The configuration of a Prometheus server that scrapes all hosts. It does not install the server.
values: {}
selections:
  all: {}
resources:
  - {type: file, path: /etc/prometheus/prometheus.yml, parents: true, template: prometheus.yml.tmpl}
