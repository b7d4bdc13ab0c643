role: shop
version: 1
description: nginx, PHP-FPM and Redis, with a backup timer and a deploy user.
values:
  port: 8080
  php: "8.2"
  sites: {"*": {php: true}}
  redis_memory: 64mb
  redis_password: {secret_ref: "file:/etc/gyrum/secrets/redis"}
  backup_at: daily
  deploy_key: ~
resources:
  - {type: package, names: [nginx, "php${value:php}-fpm", redis-server, openssh-server]}
  - {type: user, name: deploy, home: /home/deploy, create_home: true, shell: /bin/bash}
  - {type: ssh_key, user: deploy, name: deploy, key: "${value:deploy_key}"}
  - for_each: sites
    resources:
      - {type: directory, path: "/srv/${each:key}", owner: deploy, group: deploy}
      - {type: file, path: "/etc/nginx/sites-available/${each:key}", template: site.tmpl}
      - {type: symlink, path: "/etc/nginx/sites-enabled/${each:key}", target: "/etc/nginx/sites-available/${each:key}"}
  - type: line
    path: /etc/redis/redis.conf
    key: shop
    block: |
      maxmemory ${value:redis_memory}
      requirepass "${secret:redis|json}"
    secrets: {redis: "${value:redis_password}"}
  - type: file
    path: /etc/systemd/system/backup.service
    content: |
      [Service]
      Type=oneshot
      UMask=0077
      ExecStart=tar -czf /var/backups/${host:name}.tar.gz -C / srv
  - type: file
    path: /etc/systemd/system/backup.timer
    content: |
      [Timer]
      OnCalendar=${value:backup_at}
      [Install]
      WantedBy=timers.target
  - {type: systemd_unit, name: "php${value:php}-fpm.service", state: started, enabled: true}
  - {type: systemd_unit, name: redis-server.service, state: started, enabled: true, restart_on: ["file:/etc/redis/*"]}
  - {type: systemd_unit, name: nginx.service, state: started, enabled: true, validate: nginx -t, reload_on: ["file:/etc/nginx/**"]}
  - {type: systemd_unit, name: backup.timer, state: started, enabled: true, restart_on: ["file:/etc/systemd/system/backup.*"]}
