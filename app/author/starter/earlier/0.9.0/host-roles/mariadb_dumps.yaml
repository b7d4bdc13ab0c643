role: mariadb_dumps
version: 2
description: Dumps of an adopted MariaDB for the role restic, and their loading in a restore.
values:
  # Where the dumps go. Each backup of the role restic makes new ones. Only root may be able to write to the directory.
  backup_directory: /var/backups/mariadb-dumps
  # Older dumps than this are deleted. If a backup fails, the newest dump of each database stays.
  keep_days: 14
constraints:
  backup_directory: {kind: absolute_path}
  keep_days: {min: 1, max: 36500, message: To keep all dumps write 36500.}
backups:
  - {paths: [/var/lib/mysql], dumped_to: "${value:backup_directory}"}
resources:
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
