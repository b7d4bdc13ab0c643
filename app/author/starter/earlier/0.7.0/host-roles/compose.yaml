role: compose
version: 4
description: Compose applications, each in /srv/compose/NAME.
values:
  # Whether the role installs Debian's Docker on a host that has none. Turn it off if you provide Docker in another way.
  install_docker: true
  # The applications, by name.
  apps:
    "*":
      # The text of compose.yaml, unless another role declares that file. Publish ports on 127.0.0.1: Docker bypasses ufw.
      file: ""
      # A URL that must answer, such as http://127.0.0.1:8080/.
      health: ""
      # Variables for compose.yaml, each a string or a secret reference.
      env: {}
constraints:
  apps: {keys: {pattern: '[a-z0-9][a-z0-9_-]*', max_length: 63, message: 'The name of a Compose project has lower-case letters, digits, hyphens and underscores.'}}
  apps.*.file: {kind: text}
  apps.*.health: {kind: url, pattern: 'http://.*', optional: true}
  apps.*.env: {keys: {pattern: '[A-Za-z_][A-Za-z0-9_]*'}}
resources:
  - when: {install_docker: true}
    resources:
      # The docker command and AppArmor are only recommended.
      - {type: package, name: docker.io, recommends: true, satisfied_by: [docker-ce]}
      - {type: systemd_unit, name: docker.service, state: started, enabled: true}
      # On Ubuntu, docker-compose is Compose 1, which cannot recreate a container under a current Docker. Debian has only that name.
      # These follow the unit, so that apt has fetched its lists for docker.io before one of them is chosen.
      - {type: package, name: docker-compose-v2, recommends: true, satisfied_by: [docker-ce, docker-compose-plugin], fallback: docker-compose}
      - {type: package, name: docker-compose, recommends: true, satisfied_by: [docker-ce, docker-compose-plugin, docker-compose-v2]}
  - {type: file, path: /usr/local/sbin/compose-start, source: compose-start, mode: "0755"}
  - for_each: apps
    resources:
      - {type: file, when: {'each:value.file': {set: true}}, path: "/srv/compose/${each:key}/compose.yaml", parents: true, content: "${each:value.file}"}
      - {type: env, path: "/etc/default/compose-${each:key}", vars: "${each:value.env}"}
      # Docker itself starts only the containers that have a restart policy. This unit starts the others, and never stops any.
      - type: file
        path: /etc/systemd/system/compose-${each:key}.service
        content: |
          [Unit]
          Wants=docker.service
          After=docker.service
          PartOf=docker.service
          [Service]
          Type=oneshot
          RemainAfterExit=yes
          ExecStart=-/usr/local/sbin/compose-start ${each:key}
          TimeoutStartSec=15min
          # The unit of an earlier version of this role may still run, and would stop the containers on SIGTERM.
          KillSignal=SIGKILL
          [Install]
          WantedBy=multi-user.target
      - {type: systemd_unit, name: "compose-${each:key}.service", state: started, enabled: true}
      - type: compose
        when: {'each:value.health': {set: false}}
        path: /srv/compose/${each:key}
        files: [compose.yaml]
        exports: /etc/default/compose-${each:key}
      - type: compose
        when: {'each:value.health': {set: true}}
        path: /srv/compose/${each:key}
        files: [compose.yaml]
        exports: /etc/default/compose-${each:key}
        health: {http: "${each:value.health}", listener: docker.service, timeout: 2m}
