role: postgresql
version: 1
description: The distribution's PostgreSQL on localhost, with users, databases and nightly dumps.
values:
  # The users, by name. A password is a reference, such as {secret_ref: "age:secrets/db.age"}.
  users: {"*": {password: ~}}
  # The databases, by name.
  databases: {"*": {owner: postgres, locale: C.UTF-8, extensions: []}}
  # Where the dumps go. Copy them to another machine; pg_restore reads them.
  backup_directory: /var/backups/postgresql-dumps
  # When they are made, as in systemd's OnCalendar.
  backup_at: "02:30"
  # After a successful backup, older dumps than this are deleted.
  keep_days: 14
resources:
  - {type: package, name: postgresql}
  - {type: systemd_unit, name: postgresql.service, state: started, enabled: true, health: {tcp: 5432}}
  - {type: postgres_role, for_each: users, name: "${each:key}", password: "${each:value.password}"}
  - type: postgres_database
    for_each: databases
    name: ${each:key}
    owner: ${each:value.owner}
    encoding: UTF8
    locale: ${each:value.locale}
    extensions: ${each:value.extensions}
  - {type: directory, path: "${value:backup_directory}", parents: true, mode: "0700", owner: postgres, group: postgres}
  - {type: file, path: /usr/local/sbin/postgresql-backup, source: postgresql-backup, mode: "0755"}
  - type: file
    path: /etc/systemd/system/postgresql-backup.service
    content: |
      [Unit]
      Description=Dump all PostgreSQL databases
      After=postgresql.service
      [Service]
      Type=oneshot
      User=postgres
      WorkingDirectory=${value:backup_directory}
      ExecStart=/usr/local/sbin/postgresql-backup ${value:keep_days}
      Nice=10
  - type: file
    path: /etc/systemd/system/postgresql-backup.timer
    content: |
      [Timer]
      OnCalendar=${value:backup_at}
      Persistent=true
      [Install]
      WantedBy=timers.target
  - {type: systemd_unit, name: postgresql-backup.timer, state: started, enabled: true}
