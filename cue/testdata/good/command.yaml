role: t
version: 1
resources:
  - {type: command, id: "command:a", run: "printf a > /x && true", creates: /x}
  - {type: command, id: "command:b.2", run: [touch, "/y y"], creates: /y y/, timeout: 1h30m, cwd: /, env: {A: "1", API_KEY_FILE: /etc/key}}
  - {type: command, id: "command:c", run: "true", idempotent: false}
  - {type: command, id: "command:d", run: [test, ""], idempotent: false}
  - {type: package, name: postfix}
  - {type: file, path: /etc/aliases, content: a}
  - {type: command, id: "command:e", run: newaliases, run_on: ["file:/etc/aliases", "package:postfix*"]}
  - {type: command, id: "command:f", run: [rm, -r, /srv/old], removes: /srv/old, user: www-data}
