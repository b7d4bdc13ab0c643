role: node_exporter
version: 3
description: Host metrics for Prometheus.
values:
  # One of the host's IPv4 addresses. The metrics need no login, so choose one in a private network.
  address: 127.0.0.1
  # true listens on all addresses. Restrict the port with a firewall.
  all_addresses: false
  # The port to listen on.
  port: 9100
  # Further arguments, such as --no-collector.systemd. Spaces separate them, and every other character arrives as it is.
  arguments: ""
constraints:
  address: {kind: ip_address, pattern: '[0-9.]+', except: [0.0.0.0], message: Write one IPv4 address of the host. For all of them set all_addresses.}
  port: {kind: port, min: 1024, message: The exporter does not run as root.}
  arguments: {kind: line, optional: true, pattern: '[^"'']+', message: Write the arguments without quotes. Each space separates two of them.}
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
      [Service]
      # systemd would remove the backslashes when it splits the arguments.
      ExecStart=
      ExecStart=/bin/sh -fc 'exec /usr/bin/prometheus-node-exporter $$ARGS'
      SyslogIdentifier=prometheus-node-exporter
  - type: systemd_unit
    name: prometheus-node-exporter.service
    state: started
    enabled: true
    restart_on: ["env:/etc/default/prometheus-node-exporter"]
    health: {http: "http://${value:address}:${value:port}/"}
