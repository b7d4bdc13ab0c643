role: python_app
version: 2
description: Python applications from git, each with its own user and virtual environment.
values:
  # The applications, by name. Each runs as the user NAME in /srv/NAME/src, and can write only to /var/lib/NAME.
  apps:
    "*":
      # The repository, and the full id of the commit to run.
      url: ~
      commit: ~
      # A branch or tag, from which gyrum pin fills in commit.
      ref: ~
      # A program of the virtual environment with its arguments, as in systemd's ExecStart: gunicorn -b 127.0.0.1:8000 app:app
      command: ~
      # A command of the same form that must succeed before each start: python manage.py migrate
      migrate: ""
      # A URL that must answer, such as http://127.0.0.1:8000/. Leave it out for a worker without a port.
      health: ~
      # The file in the repository that pip installs. Pin the versions there.
      requirements: requirements.txt
      # Environment variables, each a string or a secret reference.
      env: {}
constraints:
  apps: {keys: {kind: account_name, pattern: '[a-z][a-z0-9_-]*', max_length: 32, except: [root]}}
  apps.*.url: {kind: line}
  apps.*.commit: {pattern: '[0-9a-f]{40}|[0-9a-f]{64}', message: Write the full id of a commit.}
  apps.*.ref: {optional: true, pattern: '[A-Za-z0-9_][A-Za-z0-9_./+@=-]*', message: Write the name of a branch or tag.}
  apps.*.command: {kind: line, pattern: '[A-Za-z0-9_.-]+( ([^%\\]|%%|%[^A-Za-z0-9%\\]|\\\\)*)?', message: Begin with the name of a program in the virtual environment. Double each percent sign and backslash.}
  apps.*.migrate: {kind: line, optional: true, pattern: '[A-Za-z0-9_.-]+( ([^%\\]|%%|%[^A-Za-z0-9%\\]|\\\\)*)?', message: Begin with the name of a program in the virtual environment. Double each percent sign and backslash.}
  apps.*.health: {kind: url, optional: true, pattern: 'http://.*'}
  apps.*.requirements: {kind: line}
  apps.*.env: {keys: {pattern: '[A-Za-z_][A-Za-z0-9_]*'}}
resources:
  - {type: package, names: [ca-certificates, git, python3-venv]}
  - for_each: apps
    resources:
      # Without home and shell, so that an existing account keeps them.
      - {type: user, name: "${each:key}", system: true}
      - {type: directory, path: "/srv/${each:key}", owner: "${each:key}", group: "${each:key}"}
      - {type: git, path: "/srv/${each:key}/src", url: "${each:value.url}", ref: "${each:value.ref}", commit: "${each:value.commit}", owner: "${each:key}"}
      - type: command
        id: command:venv-${each:key}
        user: ${each:key}
        cwd: /srv/${each:key}/src
        run: python3 -m venv ../venv && ../venv/bin/pip install --disable-pip-version-check --no-cache-dir -r ${each:value.requirements}
        creates: /srv/${each:key}/venv/bin/pip
        run_on: ["git:/srv/${each:key}/src", "package:python3-venv"]
      - {type: env, path: "/etc/default/app-${each:key}", vars: "${each:value.env}"}
      - {type: file, path: "/etc/systemd/system/app-${each:key}.service", template: app.service.tmpl}
      - type: systemd_unit
        when: {'each:value.health': {set: true}}
        name: app-${each:key}.service
        state: started
        enabled: true
        restart_on: ["git:/srv/${each:key}/src", "command:venv-${each:key}", "env:/etc/default/app-${each:key}"]
        health: {http: "${each:value.health}"}
      - type: systemd_unit
        when: {'each:value.health': {set: false}}
        name: app-${each:key}.service
        state: started
        enabled: true
        restart_on: ["git:/srv/${each:key}/src", "command:venv-${each:key}", "env:/etc/default/app-${each:key}"]
