role: postgresql
version: 5
description: The distribution's PostgreSQL, with users, databases and nightly dumps.
values:
  # The users, by name. A password is a reference, such as {secret_ref: "age:secrets/db.age"}.
  # A user with state: absent needs none, and is dropped.
  users: {"*": {password: ~, state: present}}
  # The databases, by name. One that you delete here stays. state: absent drops it with all its data, unless force is false.
  databases: {"*": {owner: postgres, locale: C.UTF-8, extensions: [], state: present, force: true}}
  # Settings of postgresql.conf, such as {shared_buffers: 1GB}. A change restarts the server.
  settings: {"*": ~, listen_addresses: ~}
  # Who may connect from other hosts, with TLS and a password, such as {network: 192.0.2.0/24, database: shop, user: shop}.
  # With an entry, the server listens on all addresses unless settings has listen_addresses, and the role's file replaces pg_hba.conf.
  clients: []
  # Where the dumps go. The role restic copies them to another machine. An existing directory keeps its owner, and postgres must be able to write to it.
  backup_directory: /var/backups/postgresql-dumps
  # When they are made, as in systemd's OnCalendar.
  backup_at: "02:30"
  # After a successful backup, older dumps than this are deleted.
  keep_days: 14
constraints:
  users: {keys: {kind: line, max_length: 63, except: [postgres], message: The role would take the rights of a superuser from postgres.}}
  users.*.password: {kind: secret, optional: true}
  users.*.state: {choices: [present, absent]}
  databases: {keys: {kind: line, max_length: 63, except: [template0, template1]}}
  databases.*.state: {choices: [present, absent]}
  databases.*.owner: {kind: line, max_length: 63}
  databases.*.locale: {pattern: '[A-Za-z0-9_.@-]+', message: Write the name of a locale such as C.UTF-8.}
  databases.*.extensions.*: {kind: line, max_length: 63}
  settings: {keys: {pattern: '[a-z_][a-z0-9_.]*', except: [port, data_directory, hba_file, unix_socket_directories, include, include_dir, include_if_exists], message: Write the name of a setting in lower case. The role depends on the port and the paths.}}
  settings.*: {kind: text, message: 'Write one text or number. A list is a text with commas, such as "a, b".'}
  settings.listen_addresses: {optional: true, pattern: '(.*,)? *(localhost|127\.0\.0\.1|0\.0\.0\.0|\*) *(,.*)?', message: 'Include localhost, where the role probes the server, as in "localhost, 192.0.2.2".'}
  clients: {fields: {network: ~, database: ~, user: ~}}
  clients.*.network: {kind: network, pattern: '.*/[0-9]+', message: Write a network such as 192.0.2.0/24 or 192.0.2.7/32.}
  clients.*.database: {kind: line, pattern: '[^"/,][^",]*', except: [all], message: Write the name of one database.}
  clients.*.user: {kind: line, pattern: '[^"/,][^",]*', except: [all], message: Write the name of one user.}
  backup_directory: {kind: absolute_path}
  backup_at: {kind: line}
  keep_days: {min: 1, max: 36500, message: To keep all dumps write 36500.}
backups:
  # The link leads to the cluster that is dumped.
  - {paths: [/etc/postgresql-common/gyrum/data], dumped_to: "${value:backup_directory}"}
resources:
  - {type: package, name: postgresql}
  - {type: file, when: {clients: {set: true}}, path: /etc/postgresql-common/gyrum/pg_hba.conf, parents: true, template: pg_hba.conf.tmpl}
  - type: file
    path: /etc/postgresql-common/gyrum/postgresql.conf
    parents: true
    template: postgresql.conf.tmpl
    validate: for v in $(pg_lsclusters -h | awk '$3 == 5432 {print $1}'); do /usr/lib/postgresql/$v/bin/postgres -C port -D /tmp --config-file=/etc/postgresql-common/gyrum/postgresql.conf || exit; done
  # The directories of the cluster have the version of PostgreSQL in their names. The links "cluster" and "data" give them fixed paths, for the check.
  # The cluster must still start after a cleanup has removed the role's settings.
  - type: command
    id: command:postgresql-settings
    run: |-
      cd /etc/postgresql-common/gyrum &&
      ln -sfn "/etc/postgresql/$(pg_lsclusters -h | awk '$3 == 5432 {print $1 "/" $2}')" cluster &&
      ln -sfn "$(pg_lsclusters -h | awk '$3 == 5432 {print $6}')" data &&
      echo "include_if_exists '/etc/postgresql-common/gyrum/postgresql.conf'" | install -m 0644 /dev/stdin cluster/conf.d/gyrum.conf
    creates: /etc/postgresql-common/gyrum/cluster/conf.d/gyrum.conf
    run_on: ["file:/etc/postgresql-common/gyrum/*.conf"]
  # ALTER SYSTEM writes to this file, which would override the role's settings. Its other settings stay.
  - type: line
    for_each: settings
    when: {"each:value": {set: true}}
    path: /etc/postgresql-common/gyrum/data/postgresql.auto.conf
    key: no-override-of-${each:key}
    match: '(?i)^\s*\Q${each:key}\E[\s=]'
    state: absent
  # An empty text is a setting too. Only listen_addresses can be left unset.
  - type: line
    for_each: settings
    when: {"each:value": ""}
    path: /etc/postgresql-common/gyrum/data/postgresql.auto.conf
    key: no-override-of-${each:key}
    match: '(?i)^\s*\Q${each:key}\E[\s=]'
    state: absent
  - type: line
    when: {clients: {set: true}}
    path: /etc/postgresql-common/gyrum/data/postgresql.auto.conf
    key: no-override-for-clients
    match: '(?i)^\s*(listen_addresses|hba_file)[\s=]'
    state: absent
  - type: systemd_unit
    name: postgresql.service
    state: started
    enabled: true
    # The files are inputs too, because an undo runs no command.
    restart_on: ["file:/etc/postgresql-common/gyrum/**", "command:postgresql-settings"]
    health: {tcp: 5432}
  - {type: postgres_role, for_each: users, when: {'each:value.state': present}, name: "${each:key}", password: "${each:value.password}"}
  - type: postgres_database
    for_each: databases
    when: {'each:value.state': present}
    name: ${each:key}
    owner: ${each:value.owner}
    encoding: UTF8
    locale: ${each:value.locale}
    extensions: ${each:value.extensions}
  - {type: postgres_database, for_each: databases, when: {'each:value.state': absent}, name: "${each:key}", state: absent, force: "${each:value.force}"}
  - {type: postgres_role, for_each: users, when: {'each:value.state': absent}, name: "${each:key}", state: absent}
  # Not a directory resource, which would hand an existing one such as /var/backups over to postgres.
  - type: command
    id: command:postgresql-backup-directory
    run: [install, -d, -m, "0700", -o, postgres, -g, postgres, "${value:backup_directory}"]
    creates: ${value:backup_directory}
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
      ExecStart=/usr/local/sbin/postgresql-backup ${value:backup_directory|systemd} ${value:keep_days}
      Nice=10
      # A backup that hangs would keep the timer from starting the next one.
      TimeoutStartSec=23h
  # The role restic starts this service, and includes its directory.
  - {type: symlink, path: /etc/backup-dumps/postgresql-backup.service, parents: true, target: "${value:backup_directory}"}
  # restic-backup restore loads the dumps with this script.
  - {type: file, path: /usr/local/sbin/postgresql-load, source: postgresql-load, mode: "0755"}
  - {type: symlink, path: /etc/backup-dumps/postgresql-backup.load, parents: true, target: /usr/local/sbin/postgresql-load}
  - type: command
    id: command:postgresql-backup-test
    user: postgres
    run: [/usr/local/sbin/postgresql-backup, "${value:backup_directory}", test]
    run_on: ["command:postgresql-backup-directory", "file:/usr/local/sbin/postgresql-backup", "file:/etc/systemd/system/postgresql-backup.service"]
  - type: file
    path: /etc/systemd/system/postgresql-backup.timer
    content: |
      [Timer]
      OnCalendar=${value:backup_at|systemd}
      Persistent=true
      [Install]
      WantedBy=timers.target
    validate: |-
      systemd-analyze calendar --iterations=2 -- ${value:backup_at} | grep -q '#2' && exit
      echo 'backup_at must be a time that recurs, such as "02:30"' >&2
      exit 1
  - {type: systemd_unit, name: postgresql-backup.timer, state: started, enabled: true}
