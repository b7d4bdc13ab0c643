role: fail2ban
version: 1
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
resources:
  - {type: package, names: [nftables, python3-systemd]}
  - {type: package, name: fail2ban, recommends: false}
  - {type: file, path: /etc/fail2ban/jail.d/sshd.local, template: sshd.local.tmpl}
  - type: systemd_unit
    name: fail2ban.service
    state: started
    enabled: true
    validate: fail2ban-client --test
    restart_on: ["file:/etc/fail2ban/**"]
