role: compose
version: 1
description: Compose applications on the distribution's Docker, each in /srv/compose/NAME.
values:
  # The applications, by name. A change of any declared file in an application's directory rebuilds and restarts it.
  apps:
    "*":
      # The text of compose.yaml. If one container exits, all restart. Publish ports on 127.0.0.1: Docker bypasses ufw.
      file: ~
      # A URL that must answer, such as http://127.0.0.1:8080/.
      health: ~
      # Variables for that text, each a string or a secret reference.
      env: {}
resources:
  # The docker command and AppArmor are only recommended.
  - {type: package, names: [docker.io, docker-compose], recommends: true}
  - {type: systemd_unit, name: docker.service, state: started, enabled: true}
  - for_each: apps
    resources:
      - {type: file, path: "/srv/compose/${each:key}/compose.yaml", parents: true, content: "${each:value.file}"}
      - {type: env, path: "/etc/default/compose-${each:key}", vars: "${each:value.env}"}
      - type: file
        path: /etc/systemd/system/compose-${each:key}.service
        content: |
          [Unit]
          Wants=docker.service
          After=docker.service
          PartOf=docker.service
          [Service]
          WorkingDirectory=/srv/compose/${each:key}
          EnvironmentFile=/etc/default/compose-${each:key}
          ExecStartPre=/usr/bin/docker-compose -f compose.yaml up --no-start --build --remove-orphans
          ExecStart=/usr/bin/docker-compose -f compose.yaml up --no-color --abort-on-container-exit
          ExecStop=/usr/bin/docker-compose -f compose.yaml stop
          TimeoutStartSec=15min
          Restart=always
          RestartSec=5
          [Install]
          WantedBy=multi-user.target
      - type: systemd_unit
        name: compose-${each:key}.service
        state: started
        enabled: true
        # Another role can write files of the application before compose.yaml exists.
        validate: test ! -e /srv/compose/${each:key}/compose.yaml || docker-compose -f /srv/compose/${each:key}/compose.yaml config --quiet
        restart_on: ["file:/srv/compose/${each:key}/**", "env:/etc/default/compose-${each:key}"]
        health: {http: "${each:value.health}", listener: docker.service, timeout: 2m}
