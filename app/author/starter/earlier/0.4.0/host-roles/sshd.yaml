role: sshd
version: 3
description: SSH with keys only, and an administrator's account with sudo.
values:
  # The administrator's account. It uses sudo without a password.
  admin: ops
  # Its public key: the line in id_ed25519.pub. Required, because passwords stop working.
  key: ~
  # Further keys of that account, by name. To revoke a key, also a former value of key, list it with state: absent.
  other_keys: {"*": {key: ~, state: present}}
  # After a change, put the new port into the field ssh of the host record.
  port: 22
  # true leaves root's login with a key as it is. Set false once gyrum logs in as the administrator.
  root_login: true
  # "yes" or "local" allows tunnels, which a jump host needs.
  tcp_forwarding: "no"
resources:
  - {type: package, names: [openssh-server, sudo]}
  - {type: user, name: "${value:admin}", home: "/home/${value:admin}", create_home: true, shell: /bin/bash}
  - {type: ssh_key, user: "${value:admin}", name: admin, key: "${value:key}"}
  - {type: ssh_key, for_each: other_keys, user: "${value:admin}", name: "${each:key}", key: "${each:value.key}", state: "${each:value.state}"}
  - type: file
    path: /etc/sudoers.d/sshd-admin
    content: |
      ${value:admin} ALL=(ALL) NOPASSWD: ALL
    mode: "0440"
    validate: visudo -c
  # sshd takes the first value of a keyword, so this file sorts before others, such as cloud-init's.
  - {type: file, path: /etc/ssh/sshd_config.d/00-hardening.conf, template: hardening.conf.tmpl}
  - {type: line, path: /etc/ssh/sshd_config, key: include, line: Include /etc/ssh/sshd_config.d/*.conf}
  # From the next boot on, the service listens itself. On Ubuntu, it cannot start while the socket is masked.
  - {type: systemd_unit, name: ssh.socket, enabled: false}
  - type: systemd_unit
    name: ssh.service
    state: started
    enabled: true
    validate: |-
      sshd -t || exit
      sshd -T | grep -qx 'passwordauthentication no' && exit
      echo 'move "Include /etc/ssh/sshd_config.d/*.conf" to the top of /etc/ssh/sshd_config' >&2
      exit 1
    reload_on: ["file:/etc/ssh/sshd_config", "file:/etc/ssh/sshd_config.d/**"]
    health: {tcp: "${value:port}"}
