role: node_exporter
version: 2
description: Host metrics for Prometheus.
values:
  # One of the host's IPv4 addresses. The metrics need no login, so choose one in a private network.
  address: 127.0.0.1
  # true listens on all addresses. Restrict the port with a firewall.
  all_addresses: false
  # The port to listen on.
  port: 9100
  # Further arguments, such as --no-collector.systemd.
  arguments: ""
resources:
  # Before the package, which would start on all addresses.
  - type: env
    when: {all_addresses: false}
    path: /etc/default/prometheus-node-exporter
    mode: "0644"
    vars: {ARGS: "--web.listen-address=${value:address}:${value:port} ${value:arguments}"}
  - type: env
    when: {all_addresses: true}
    path: /etc/default/prometheus-node-exporter
    mode: "0644"
    vars: {ARGS: "--web.listen-address=:${value:port} ${value:arguments}"}
  - {type: package, name: prometheus-node-exporter, recommends: false}
  - type: file
    path: /etc/systemd/system/prometheus-node-exporter.service.d/network.conf
    parents: true
    content: |
      [Unit]
      Wants=network-online.target
      After=network-online.target
  - type: systemd_unit
    name: prometheus-node-exporter.service
    state: started
    enabled: true
    restart_on: ["env:/etc/default/prometheus-node-exporter"]
    health: {http: "http://${value:address}:${value:port}/"}
