role: hardening
version: 4
description: |
  A smaller attack surface for Debian: kernel settings, limits, accounts, modes
  of system files, kernel modules that servers do not need, and old network
  services. An account is locked for ten minutes after five failed logins.
resources:
  # Insecure legacy services. telnetd and nis are metapackages, so their servers are listed too.
  - {type: package, name: telnetd, state: absent, purge: true}
  - {type: package, name: rsh-server, state: absent, purge: true}
  - {type: package, name: inetutils-telnetd, state: absent, purge: true}
  - {type: package, name: nis, state: absent, purge: true}
  - {type: package, name: ypserv, state: absent, purge: true}
  - {type: package, name: ypbind-mt, state: absent, purge: true}
  - {type: package, name: tftpd-hpa, state: absent, purge: true}

  # Network. Routers, and hosts with containers, need ip_forward = 1, so it is not here.
  - {type: sysctl, name: net.ipv4.conf.all.accept_redirects, value: 0}
  - {type: sysctl, name: net.ipv4.conf.default.accept_redirects, value: 0}
  - {type: sysctl, name: net.ipv4.conf.all.accept_source_route, value: 0}
  - {type: sysctl, name: net.ipv4.conf.default.accept_source_route, value: 0}
  - {type: sysctl, name: net.ipv4.conf.all.log_martians, value: 1}
  - {type: sysctl, name: net.ipv4.conf.all.send_redirects, value: 0}
  - {type: sysctl, name: net.ipv4.conf.default.send_redirects, value: 0}
  - {type: sysctl, name: net.ipv4.icmp_echo_ignore_broadcasts, value: 1}
  - {type: sysctl, name: net.ipv4.tcp_syncookies, value: 1}
  - {type: sysctl, name: net.ipv6.conf.all.accept_redirects, value: 0}
  - {type: sysctl, name: net.ipv6.conf.default.accept_redirects, value: 0}

  # Settings that a container cannot change. A check sees only this file; outside containers, declare each as a sysctl to check its running value.
  # The last file in lexical order wins, and Debian has a 99-protect-links.conf. The setting of a removed line stays until the next boot.
  - {type: package, name: procps}
  - {type: file, path: /etc/sysctl.d/99-zz-hardening.conf, source: sysctl.conf}
  - type: systemd_unit
    name: systemd-sysctl.service
    state: started
    restart_on: ["file:/etc/sysctl.d/**"]
  - {type: package, name: kmod}
  - {type: file, path: /etc/modprobe.d/hardening.conf, source: modprobe.conf, validate: "! modprobe -c 2>&1 >/dev/null | grep hardening.conf"}

  # No core dumps, since they contain process memory.
  - type: line
    path: /etc/security/limits.conf
    key: core
    block: |
      * hard core 0
      root hard core 0

  # Defaults for new accounts.
  - type: line
    path: /etc/login.defs
    key: umask
    line: UMASK 027
    match: '^UMASK\s'
    validate: "! useradd -D 2>&1 | grep 'configuration error'"
  - {type: line, path: /etc/login.defs, key: max-days, line: "PASS_MAX_DAYS 365", match: '^PASS_MAX_DAYS\s'}
  - {type: line, path: /etc/login.defs, key: min-days, line: "PASS_MIN_DAYS 1", match: '^PASS_MIN_DAYS\s'}

  # Failed logins. pam-auth-update writes the files in /etc/pam.d from these.
  # PAM logs an unknown option only at a login, so the validator lists the options.
  - type: line
    path: /etc/security/faillock.conf
    key: deny
    line: deny = 5
    match: '^deny\s*='
    validate: >-
      ! grep -vE '^\s*(#|$|(audit|silent|no_log_info|local_users_only|nodelay|even_deny_root)\s*$|(dir|deny|fail_interval|(root_)?unlock_time|admin_group)\s*=)'
      /etc/security/faillock.conf
  - {type: line, path: /etc/security/faillock.conf, key: unlock, line: "unlock_time = 600", match: '^unlock_time\s*='}
  # pam-auth-update has no dry run, so these validators list the fields that the profiles use.
  - type: file
    path: /usr/share/pam-configs/faillock
    source: pam-configs/faillock
    validate: >-
      ! grep -vE '^(\s|$|Name: |Default: (yes|no)$|Priority: [0-9]+$|(Auth|Account)(:|-Type: (Primary|Additional))$)'
      /usr/share/pam-configs/faillock
  - type: file
    path: /usr/share/pam-configs/faillock-notify
    source: pam-configs/faillock-notify
    validate: >-
      ! grep -vE '^(\s|$|Name: |Default: (yes|no)$|Priority: [0-9]+$|(Auth|Account)(:|-Type: (Primary|Additional))$)'
      /usr/share/pam-configs/faillock-notify
  - type: command
    id: command:pam-auth-update
    run: pam-auth-update --package && grep -q pam_faillock /etc/pam.d/common-auth
    run_on: ["file:/usr/share/pam-configs/*"]
    env: {DEBIAN_FRONTEND: noninteractive}

  # System files: only owner and mode are managed.
  - {type: file, path: /etc/passwd, mode: "0644", owner: root, group: root}
  - {type: file, path: /etc/shadow, mode: "0640", owner: root, group: shadow}
  - {type: file, path: /etc/gshadow, mode: "0640", owner: root, group: shadow}
  - {type: directory, path: /root, mode: "0700"}
  - {type: directory, path: /etc/cron.d, mode: "0700"}
  - {type: directory, path: /etc/cron.daily, mode: "0700"}
  - {type: file, path: /etc/hosts.equiv, state: absent}

  # Ctrl+Alt+Del on the console does not reboot the host.
  - {type: systemd_unit, name: ctrl-alt-del.target, masked: true}
