role: firewall
version: 1
description: A firewall for IPv4 and IPv6 that admits SSH and the ports that you list.
values:
  # The open ports, by a name of your choice, such as {https: {port: 443}}. The ports of sshd are always open.
  ports:
    "*":
      port: ~
      # With this, all ports from port to last_port are open.
      last_port: ~
      # tcp, udp or both.
      protocol: tcp
      # The addresses and networks that may connect. Without an entry, all may.
      from: []
  # The same for the ports of sshd. Include the machine on which you run gyrum.
  ssh_from: []
constraints:
  ports: {keys: {pattern: '[A-Za-z0-9][A-Za-z0-9_.-]*', max_length: 63, message: 'A name has letters, digits, dots, hyphens and underscores.'}}
  ports.*.port: {kind: port}
  ports.*.last_port: {kind: port, optional: true}
  ports.*.protocol: {choices: [tcp, udp, both]}
  ports.*.from.*: {kind: network}
  ssh_from.*: {kind: network}
resources:
  # nft takes the names of protocols from netbase.
  - {type: package, names: [netbase, nftables]}
  # The table needs no nftables.service. If that service starts, reloads or stops, it must not flush the tables of Docker and fail2ban.
  - type: line
    path: /etc/nftables.conf
    key: no-flush
    line: "# No flush ruleset, which would remove the rules of other programs."
    match: '^(\s*flush\s+ruleset\s*;?\s*(#.*)?|# No flush ruleset, .*)$'
  - type: file
    path: /etc/systemd/system/nftables.service.d/firewall.conf
    parents: true
    content: |
      [Service]
      ExecStop=
  - {type: nftables_table, family: inet, name: firewall, template: rules.nft.tmpl}
