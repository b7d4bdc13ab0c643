role: chrony
version: 2
description: Time synchronization with chrony, in place of systemd-timesyncd.
values:
  # The time sources, as lines of chrony.conf, such as "server ntp.example.org iburst nts".
  sources: [pool 2.debian.pool.ntp.org iburst]
  # Set false in a container, which cannot set the clock. chrony then only measures the offset.
  set_clock: true
constraints:
  sources: {min_length: 1}
  sources.*: {kind: line, pattern: '(server|pool|peer|refclock) +[^ ].*', message: 'Write a line such as "server ntp.example.org iburst".'}
resources:
  - {type: package, name: systemd-timesyncd, state: absent}
  - {type: package, name: chrony}
  - {type: file, path: /etc/chrony/chrony.conf, template: chrony.conf.tmpl}
  - when: {set_clock: true}
    resources:
      - {type: env, path: /etc/default/chrony, mode: "0644", vars: {DAEMON_OPTS: -F 1}}
      - {type: file, path: /etc/systemd/system/chrony.service.d/container.conf, state: absent}
  - when: {set_clock: false}
    resources:
      - {type: env, path: /etc/default/chrony, mode: "0644", vars: {DAEMON_OPTS: -F 1 -x}}
      - type: file
        path: /etc/systemd/system/chrony.service.d/container.conf
        parents: true
        content: |
          [Unit]
          ConditionCapability=
  - type: systemd_unit
    name: chrony.service
    state: started
    enabled: true
    validate: chronyd -p
    restart_on: ["file:/etc/chrony/**", "env:/etc/default/chrony"]
