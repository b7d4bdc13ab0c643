role: postgresql_dumps
version: 4
description: Dumps of an adopted PostgreSQL for the role restic, and their loading in a restore.
values:
  # Where the dumps go. Each backup of the role restic makes new ones.
  # The user postgres must be able to write to the directory.
  backup_directory: /var/backups/postgresql-dumps
  # Older dumps than this are deleted, and younger ones too if the disk is nearly full.
  # If a backup fails, the newest dump of each database stays.
  keep_days: 14
constraints:
  backup_directory: {kind: absolute_path}
  keep_days: {min: 1, max: 36500, message: To keep all dumps write 36500.}
backups:
  - {paths: ["/var/lib/postgresql/*/main"], dumped_to: "${value:backup_directory}"}
resources:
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
