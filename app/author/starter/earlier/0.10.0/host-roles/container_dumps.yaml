role: container_dumps
version: 2
description: Dumps of PostgreSQL and MariaDB in containers for the role restic, and their loading in a restore.
values:
  # The containers, by the names that docker ps prints.
  containers:
    "*":
      # postgresql or mariadb.
      server: ~
      # The volume or the mounted directory with only the server's files, as gyrum doctor --backups lists it.
      data: ~
constraints:
  containers: {keys: {pattern: '[A-Za-z0-9][A-Za-z0-9_.-]*'}}
  containers.*.server: {choices: [postgresql, mariadb]}
  containers.*.data: {kind: absolute_path}
backups:
  - {paths: ["/etc/backup-dumps/container-*.data"], dumped_to: /var/backups/container-dumps}
resources:
  # These are the scripts of the roles postgresql and mariadb, which a host may have in another version.
  - type: file
    path: /usr/local/lib/container-dump/postgresql-load
    parents: true
    source: postgresql-load
    mode: "0755"
  - {type: file, path: /usr/local/lib/container-dump/mariadb-load, source: mariadb-load, mode: "0755"}
  - {type: file, path: /usr/local/lib/container-dump/postgresql-dump, source: postgresql-backup, mode: "0755"}
  - {type: file, path: /usr/local/lib/container-dump/mariadb-dump, source: mariadb-dump-all, mode: "0755"}
  - {type: file, path: /usr/local/sbin/container-dump, source: container-dump, mode: "0755"}
  - for_each: containers
    resources:
      - {type: directory, path: "/var/backups/container-dumps/${each:key}", parents: true, mode: "0700"}
      - type: file
        path: /etc/systemd/system/container-${each:key}-backup.service
        content: |
          [Unit]
          Description=Dump the databases of the container ${each:key|systemd}
          After=docker.service
          StartLimitIntervalSec=0
          [Service]
          Type=oneshot
          WorkingDirectory=/var/backups/container-dumps/${each:key|systemd}
          ExecStart=/usr/local/sbin/container-dump ${each:value.server|systemd} ${each:key|systemd} dump
          # A dump that hangs would keep the next backup from starting.
          TimeoutStartSec=23h
      # The role restic starts this service, and includes its directory.
      - type: symlink
        path: /etc/backup-dumps/container-${each:key}-backup.service
        parents: true
        target: /var/backups/container-dumps/${each:key}
      # It leaves out this directory.
      - {type: symlink, path: "/etc/backup-dumps/container-${each:key}-backup.data", target: "${each:value.data}"}
      # restic-backup restore loads the dumps with this script.
      - type: file
        path: /etc/backup-dumps/container-${each:key}-backup.load
        mode: "0755"
        content: |
          #!/bin/sh
          exec /usr/local/sbin/container-dump ${each:value.server|shell} ${each:key|shell} "$@"
