role: fail2ban
version: 2
description: Bans addresses that fail to log in over SSH, from all TCP ports.
values:
  # An address is banned after this many failures within find_time. One refused login as root can count as four.
  max_retry: 5
  # The period in which failures count.
  find_time: 10m
  # How long a ban lasts.
  ban_time: 1h
  # Addresses and networks that are never banned, such as your office's.
  ignore: []
constraints:
  max_retry: {min: 1, max: 1000}
  find_time: {pattern: '[1-9][0-9]{0,5}[smhd]?|[1-9][0-9]{0,2}w', message: 'Write a duration such as 90s, 10m, 1h, 2d or 1w.'}
  ban_time: {pattern: '[1-9][0-9]{0,5}[smhd]?|[1-9][0-9]{0,2}w|-1', message: 'Write a duration such as 90s, 10m, 1h, 2d or 1w, or -1 for a ban that never ends.'}
  ignore.*: {kind: network}
resources:
  - {type: package, names: [nftables, python3-systemd]}
  - {type: package, name: fail2ban, recommends: false}
  - {type: file, path: /etc/fail2ban/jail.d/sshd.local, template: sshd.local.tmpl}
  # Each of these steps flushes the ruleset, and with it the bans. fail2ban restores them when it starts.
  - type: file
    path: /etc/systemd/system/nftables.service.d/fail2ban.conf
    parents: true
    content: |
      [Service]
      ExecStartPost=-/usr/bin/systemctl --no-block try-restart fail2ban.service
      ExecReload=-/usr/bin/systemctl --no-block try-restart fail2ban.service
      ExecStopPost=-/usr/bin/systemctl --no-block try-restart fail2ban.service
  - type: systemd_unit
    name: fail2ban.service
    state: started
    enabled: true
    validate: fail2ban-client --test
    restart_on: ["file:/etc/fail2ban/**"]
