role: db
version: 3
description: |
  PostgreSQL 15 as Debian packages it (cluster 15/main), reached through
  pgbouncer on port 6432, with a nightly logical backup.

  Debian's postgresql.conf stays the package's; ours is a file in conf.d.
  The unit of the cluster is postgresql@15-main.service; postgresql.service
  only pulls it in, and is what is enabled.
requires: []
mutually_exclusive: []
resources:
  - {type: package, name: postgresql-15}
  - {type: package, name: pgbouncer}

  # The server.
  - type: file
    path: /etc/postgresql/15/main/conf.d/50-db.conf
    source: postgresql.conf
    owner: postgres
    group: postgres
  - type: file
    path: /etc/postgresql/15/main/pg_hba.conf
    source: pg_hba.conf
    mode: "0640"
    owner: postgres
    group: postgres
  - {type: systemd_unit, name: postgresql.service, state: started, enabled: true, unit_file: /lib/systemd/system/postgresql.service}
  - type: systemd_unit
    name: postgresql@15-main.service
    state: started
    reload_on: ["file:/etc/postgresql/15/main/pg_hba.conf"]
    restart_on: ["file:/etc/postgresql/15/main/conf.d/*", "package:postgresql-15"]
    health: {tcp: 5432}

  # The application's role and database.
  - type: postgres_role
    name: app
    password: {secret_ref: "file:/etc/gyrum/secrets/db-app-password"}
    connection_limit: 40
  - {type: postgres_database, name: app, owner: app, extensions: [unaccent]}

  # The pooler.
  - type: file
    path: /etc/pgbouncer/pgbouncer.ini
    source: pgbouncer.ini
    mode: "0640"
    owner: postgres
    group: postgres
  - type: file
    path: /etc/pgbouncer/userlist.txt
    content: {secret_ref: "file:/etc/gyrum/secrets/pgbouncer-userlist"}
    mode: "0640"
    owner: postgres
    group: postgres
  - type: systemd_unit
    name: pgbouncer.service
    state: started
    enabled: true
    unit_file: /lib/systemd/system/pgbouncer.service
    reload_on: ["file:/etc/pgbouncer/userlist.txt"]
    restart_on: ["file:/etc/pgbouncer/pgbouncer.ini", "package:pgbouncer"]
    health: {tcp: 6432}

  # The backup.
  - {type: directory, path: /var/backups/db, mode: "0750", owner: postgres, group: postgres}
  - type: env
    path: /etc/default/db-backup
    vars:
      BACKUP_DIR: /var/backups/db
      KEEP_DAYS: "14"
  - {type: file, path: /usr/local/sbin/db-backup, source: db-backup, mode: "0755"}
  - {type: file, path: /etc/systemd/system/db-backup.service, source: db-backup.service}
  - {type: file, path: /etc/systemd/system/db-backup.timer, source: db-backup.timer}
  - type: systemd_unit
    name: db-backup.timer
    state: started
    enabled: true
    unit_file: /etc/systemd/system/db-backup.timer
