role: sshd
version: 6
description: SSH with keys only, and an administrator's account with sudo.
values:
  # The administrator's account. It uses sudo without a password, so it cannot be a system account such as www-data.
  admin: ops
  # Its public key: the line in id_ed25519.pub. Required, because passwords stop working.
  key: ~
  # Further keys of that account, by name. To revoke a key, also a former value of key, list it with state: absent.
  other_keys: {"*": {key: ~, state: present}}
  # After a change, put the new port into the field ssh of the host record.
  port: 22
  # true leaves root's login with a key as it is. With false, gyrum logs in as the administrator and prints the new field ssh.
  root_login: true
  # "yes" or "local" allows tunnels, which a jump host needs.
  tcp_forwarding: "no"
constraints:
  admin: {kind: account_name, pattern: '[a-z_][a-z0-9_.-]*'}
  key: {kind: line}
  other_keys: {keys: {kind: line, except: [admin]}}
  other_keys.*.key: {kind: line}
  other_keys.*.state: {choices: [present, absent]}
  port: {kind: port}
  tcp_forwarding: {choices: ["no", "yes", local, remote, all]}
resources:
  - {type: package, names: [openssh-server, sudo]}
  - type: file
    path: /etc/sudoers.d/sshd-admin
    content: |
      ${value:admin} ALL=(ALL) NOPASSWD: ALL
    mode: "0440"
    validate: |-
      case $(id -u ${value:admin} 2>/dev/null) in [1-9] | ?? | ??? | 65534)
        echo 'admin is a system account, whose services would become root; choose another name' >&2
        exit 1
      esac
      visudo -c -f /etc/sudoers
  # If the file is refused, this command keeps the rest of the role from running, so the account gets neither a shell nor a key.
  - {type: command, id: "command:sshd-admin-accepted", run: ["true"], run_on: ["file:/etc/sudoers.d/sshd-admin"]}
  # Without home, so that an existing account keeps its own. The helper creates only a missing one.
  - {type: user, name: "${value:admin}", shell: /bin/bash}
  - {type: command, id: "command:sshd-admin-home", run: [/usr/sbin/mkhomedir_helper, "${value:admin}", "0077"], run_on: ["file:/etc/sudoers.d/sshd-admin"]}
  - {type: ssh_key, user: "${value:admin}", name: admin, key: "${value:key}"}
  - {type: ssh_key, for_each: other_keys, user: "${value:admin}", name: "${each:key}", key: "${each:value.key}", state: "${each:value.state}"}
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
    # A restart keeps open sessions. A reload would end an sshd that ssh.socket has started, because it cannot bind its port again.
    restart_on: ["file:/etc/ssh/sshd_config", "file:/etc/ssh/sshd_config.d/**"]
    health: {tcp: "${value:port}"}
