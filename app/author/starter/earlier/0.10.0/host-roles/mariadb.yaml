role: mariadb
version: 7
description: The distribution's MariaDB, with users, databases and nightly dumps.
values:
  # The users, by name. A password is a reference, such as {secret_ref: "age:secrets/db.age"}.
  # A user has exactly its grants, such as "ALL ON shop.*", and connects only from its hosts, such as "192.0.2.%".
  # A user with state: absent needs no password, and is dropped for those hosts.
  users: {"*": {password: ~, grants: [], hosts: [localhost], state: present}}
  # The databases, by name. Without a collation, a new database gets the default one of its character set.
  # One that you delete here stays. state: absent drops it with all its data, unless force is false.
  databases: {"*": {character_set: utf8mb4, collation: ~, state: present, force: true}}
  # Options of the server, such as {innodb_buffer_pool_size: 1G}. A change restarts it.
  # For users on other hosts, set bind_address, as in "127.0.0.1,192.0.2.2".
  settings: {"*": ~, bind_address: ~}
  # Where the dumps go. The role restic copies them to another machine. Only root may be able to write to the directory.
  backup_directory: /var/backups/mariadb-dumps
  # When they are made, as in systemd's OnCalendar.
  backup_at: "02:30"
  # Older dumps than this are deleted. If a backup fails, the newest dump of each database stays.
  keep_days: 14
constraints:
  users: {keys: {kind: line, max_length: 80, except: [root, mysql, mariadb.sys, debian-sys-maint], message: The server and its package need their own accounts as they are.}}
  users.*.password: {kind: secret, optional: true}
  users.*.state: {choices: [present, absent]}
  users.*.grants.*: {kind: line, pattern: '[A-Z_, ]+ ON .+\..+', message: 'Write privileges in capitals and an object, such as "SELECT, INSERT ON shop.*".'}
  users.*.hosts: {min_length: 1}
  users.*.hosts.*: {pattern: '[a-z0-9_.:%/-]{1,255}', message: 'Write localhost, a name in lower case, an address, or a pattern such as "192.0.2.%".'}
  databases: {keys: {kind: line, max_length: 64, except: [mysql, sys, information_schema, performance_schema]}}
  databases.*.state: {choices: [present, absent]}
  databases.*.character_set: {pattern: '[a-z0-9]+', message: Write a character set in lower case such as utf8mb4.}
  databases.*.collation: {optional: true, pattern: '[a-z0-9_]+', message: Write a collation in lower case such as utf8mb4_unicode_ci.}
  settings: {keys: {pattern: '[a-z][a-z0-9_]*', except: [port, socket, datadir, user, skip_networking, skip_grant_tables, unix_socket], message: 'Write the name of an option in lower case with underscores. The role depends on the port, the socket and the paths.'}}
  settings.*: {kind: text, pattern: '[^"\\\x00-\x1f]*', message: 'Write one text or number, without double quotes and backslashes. A list is a text with commas, such as "a,b".'}
  settings.bind_address: {optional: true, pattern: '\*|([0-9a-f.:]+,)*(127\.0\.0\.1|0\.0\.0\.0)(,[0-9a-f.:]+)*', message: 'Include 127.0.0.1, where the role probes the server, as in "127.0.0.1,192.0.2.2".'}
  backup_directory: {kind: absolute_path}
  backup_at: {kind: line}
  keep_days: {min: 1, max: 36500, message: To keep all dumps write 36500.}
backups:
  - {paths: [/var/lib/mysql], dumped_to: "${value:backup_directory}"}
resources:
  - {type: package, name: mariadb-server}
  # The server only warns about a value that it replaces or ignores.
  - type: file
    path: /etc/mysql/mariadb.conf.d/90-gyrum.cnf
    template: server.cnf.tmpl
    validate: |-
      if awk -F'"' '/^max_connections = / && ($2 !~ /^[0-9]+$/ || $2 + 0 > 10000) { found = 1 } END { exit !found }' /etc/mysql/mariadb.conf.d/90-gyrum.cnf; then
        echo 'max_connections must be a number up to 10000, or the server may lower it for lack of open files' >&2
        exit 1
      fi
      data=$(mktemp -d) || exit
      trap 'rm -rf "$data"' EXIT
      messages=$(mariadbd --help --verbose --datadir="$data" 2>&1 >/dev/null) || { echo "$messages" >&2; exit 1; }
      ! echo "$messages" | grep -E "option '.*(adjusted to|wasn't recognized)|was removed|ignor" >&2
  - type: systemd_unit
    name: mariadb.service
    state: started
    enabled: true
    restart_on: ["file:/etc/mysql/mariadb.conf.d/90-gyrum.cnf"]
    health: {tcp: 3306}
  - type: mysql_database
    for_each: databases
    when: {'each:value.state': present}
    name: ${each:key}
    character_set: ${each:value.character_set}
    collation: ${each:value.collation}
  - {type: mysql_database, for_each: databases, when: {'each:value.state': absent}, name: "${each:key}", state: absent, force: "${each:value.force}"}
  - for_each: users
    resources:
      - type: mysql_user
        for_each: each:value.hosts
        when: {'each:parent.value.state': present}
        name: ${each:parent.key}
        host: ${each:value}
        password: ${each:parent.value.password}
        grants: ${each:parent.value.grants}
      - {type: mysql_user, for_each: "each:value.hosts", when: {'each:parent.value.state': absent}, name: "${each:parent.key}", host: "${each:value}", state: absent}
  # Not a directory resource, which would change the mode of an existing one such as /var/backups.
  - type: command
    id: command:mariadb-backup-directory
    run: [install, -d, -m, "0700", "${value:backup_directory}"]
    creates: ${value:backup_directory}
  - {type: file, path: /usr/local/sbin/mariadb-dump-all, source: mariadb-dump-all, mode: "0755"}
  - type: file
    path: /etc/systemd/system/mariadb-backup.service
    content: |
      [Unit]
      Description=Dump all MariaDB databases
      After=mariadb.service
      [Service]
      Type=oneshot
      ExecStart=/usr/local/sbin/mariadb-dump-all ${value:backup_directory|systemd} ${value:keep_days}
      Nice=10
      # A backup that hangs would keep the timer from starting the next one.
      TimeoutStartSec=23h
  # The role restic starts this service, and includes its directory.
  - {type: symlink, path: /etc/backup-dumps/mariadb-backup.service, parents: true, target: "${value:backup_directory}"}
  # restic-backup restore loads the dumps with this script.
  - {type: file, path: /usr/local/sbin/mariadb-load, source: mariadb-load, mode: "0755"}
  - {type: symlink, path: /etc/backup-dumps/mariadb-backup.load, parents: true, target: /usr/local/sbin/mariadb-load}
  - type: command
    id: command:mariadb-backup-test
    run: [/usr/local/sbin/mariadb-dump-all, "${value:backup_directory}", test]
    run_on: ["command:mariadb-backup-directory", "file:/usr/local/sbin/mariadb-dump-all", "file:/etc/systemd/system/mariadb-backup.service"]
  - type: file
    path: /etc/systemd/system/mariadb-backup.timer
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
  - {type: systemd_unit, name: mariadb-backup.timer, state: started, enabled: true}
