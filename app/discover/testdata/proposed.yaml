role: app
description: Answers the site.
requires: [tools, users]
resources:
  - type: file
    path: /etc/default/app
    source: app
    secrets:
      app-api-token: {secret_ref: "file:/etc/gyrum/secrets/app-api-token"}
    mode: "0644"
  - {type: file, path: /etc/systemd/system/app.service, source: app.service}
  - type: file
    path: /usr/local/bin/app
    content: |
      #!/bin/sh
    mode: "0755"
  - type: systemd_unit
    name: app.service
    state: started
    unit_file: /etc/systemd/system/app.service
    restart_on:
      - file:/usr/local/bin/app
role: nginx
description: Small, powerful, scalable web/proxy server.
resources:
  - {type: package, name: nginx}
  - {type: file, path: /etc/nginx/gone.conf, state: absent}
  - type: file
    path: /etc/nginx/nginx.conf
    content: |
      include sites-enabled/*;
  - {type: file, path: /etc/nginx/sites-enabled/www, source: www}
  - type: symlink
    path: /etc/nginx/sites-enabled/default
    target: /etc/nginx/sites-available/default
    state: absent
  - type: systemd_unit
    name: nginx.service
    state: started
    enabled: true
    reload_on:
      - file:/etc/nginx/**
      - symlink:/etc/nginx/**
    validate: nginx -t
role: tools
description: Programs for the people who work on this host.
resources:
  - {type: package, name: tree}
role: users
description: The people who work on this host, and what they may do.
resources:
  - {type: group, name: adm, system: true}
  - {type: user, name: deploy, groups: [adm], shell: /bin/bash}
  - {type: user, name: left, groups: [], home: /, shell: /bin/false, system: true}
  - {type: directory, path: /home/deploy}
  - {type: directory, path: /home/deploy/.ssh}
  - type: file
    path: /home/deploy/.ssh/authorized_keys
    content: |
      ssh-ed25519 AAAA deploy
