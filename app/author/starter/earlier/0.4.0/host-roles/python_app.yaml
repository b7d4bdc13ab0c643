role: python_app
version: 1
description: Python applications from git, each with its own user and virtual environment.
values:
  # The applications, by name. Each runs as the user NAME in /srv/NAME/src, and can write only to /var/lib/NAME.
  apps:
    "*":
      # The repository, and the full id of the commit to run.
      url: ~
      commit: ~
      # A program of the virtual environment with its arguments, as in systemd's ExecStart: gunicorn -b 127.0.0.1:8000 app:app
      command: ~
      # A URL that must answer, such as http://127.0.0.1:8000/.
      health: ~
      # The file in the repository that pip installs. Pin the versions there.
      requirements: requirements.txt
      # Environment variables, each a string or a secret reference.
      env: {}
resources:
  - {type: package, names: [ca-certificates, git, python3-venv]}
  - for_each: apps
    resources:
      - {type: user, name: "${each:key}", system: true, home: "/srv/${each:key}", shell: /usr/sbin/nologin}
      - {type: directory, path: "/srv/${each:key}", owner: "${each:key}", group: "${each:key}"}
      - {type: git, path: "/srv/${each:key}/src", url: "${each:value.url}", commit: "${each:value.commit}", owner: "${each:key}"}
      - type: command
        id: command:venv-${each:key}
        user: ${each:key}
        cwd: /srv/${each:key}/src
        run: python3 -m venv ../venv && ../venv/bin/pip install --disable-pip-version-check --no-cache-dir -r ${each:value.requirements}
        creates: /srv/${each:key}/venv/bin/pip
        run_on: ["git:/srv/${each:key}/src", "package:python3-venv"]
      - {type: env, path: "/etc/default/app-${each:key}", vars: "${each:value.env}"}
      - type: file
        path: /etc/systemd/system/app-${each:key}.service
        content: |
          [Unit]
          After=network.target postgresql.service
          [Service]
          User=${each:key}
          WorkingDirectory=/srv/${each:key}/src
          Environment=PYTHONUNBUFFERED=1 HOME=/var/lib/${each:key}
          EnvironmentFile=/etc/default/app-${each:key}
          ExecStart=/srv/${each:key}/venv/bin/${each:value.command}
          Restart=on-failure
          RestartSec=2
          StateDirectory=${each:key}
          ProtectSystem=strict
          ProtectHome=yes
          PrivateTmp=yes
          NoNewPrivileges=yes
          [Install]
          WantedBy=multi-user.target
      - type: systemd_unit
        name: app-${each:key}.service
        state: started
        enabled: true
        restart_on: ["git:/srv/${each:key}/src", "command:venv-${each:key}", "env:/etc/default/app-${each:key}"]
        health: {http: "${each:value.health}"}
