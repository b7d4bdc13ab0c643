role: restic
version: 2
description: Nightly backups of directories and database dumps with restic.
values:
  # Where the snapshots go, such as sftp:backup@nas.example.org:/srv/restic, s3:https://s3.example.org/bucket or a directory on a mounted disk.
  repository: ~
  # The repository's password, such as {secret_ref: "age:secrets/restic.age"}. Nothing can be restored without it. A new one is added as a key.
  password: ~
  # What to back up, such as [/srv/www]. The dumps of the roles postgresql and mariadb are always included.
  paths: []
  # What to leave out, such as [/srv/www/*/cache, "*.tmp"]. A pattern that does not begin with / matches at any depth.
  exclude: []
  # The variables that the storage needs, each a string or a secret reference, such as AWS_SECRET_ACCESS_KEY or RESTIC_REST_PASSWORD.
  env: {}
  # For sftp: a reference to a private key. Without it, root's SSH configuration applies.
  ssh_key: ~
  # For sftp: the server's lines from ssh-keyscan.
  ssh_known_hosts: ""
  # When the backup runs, as in systemd's OnCalendar. It makes new dumps first, so give the database roles the same time.
  backup_at: "02:30"
  # The snapshots to keep: the last ones, and the last one of so many days, weeks, months and years. If all are 0, none is forgotten.
  keep: {last: 3, daily: 7, weekly: 4, monthly: 6, yearly: 0}
  # How much of the repository each backup reads back to find damage, in percent. Some storage charges for that. 0 turns it off.
  read_back_percent: 1
constraints:
  repository: {kind: line, pattern: '/.+|sftp:[^-].+|rest:https?://[^@]+|(s3|b2|azure|gs|swift|rclone):[^@]+', message: 'Write an absolute path, or begin with sftp:, rest:, s3:, b2:, azure:, gs:, swift: or rclone:. A login belongs in env.'}
  password: {kind: secret}
  paths.*: {kind: absolute_path, pattern: '/+[^/*][^*]*', message: 'Name the directories with data, without wildcards. The root directory would include /proc and /sys.'}
  exclude.*: {kind: line, pattern: '[^!\[\]\\]+', message: 'Write a path or a name, in which *, ? and ** are the only wildcards.'}
  env: {keys: {pattern: '[A-Z][A-Z0-9_]*', except: [PATH, RESTIC_REPOSITORY, RESTIC_REPOSITORY_FILE, RESTIC_PASSWORD, RESTIC_PASSWORD_FILE, RESTIC_PASSWORD_COMMAND], message: Write a name in capitals. The repository and its password have their own values.}}
  ssh_key: {kind: secret, optional: true}
  ssh_known_hosts: {kind: text}
  backup_at: {kind: line}
  keep.last: {min: 0, max: 100000}
  keep.daily: {min: 0, max: 100000}
  keep.weekly: {min: 0, max: 100000}
  keep.monthly: {min: 0, max: 100000}
  keep.yearly: {min: 0, max: 100000}
  read_back_percent: {min: 0, max: 100}
backups:
  - paths: ["${value:paths...}", /var/lib/restic-backup]
    exclude: ["${value:exclude...}", "${value:repository}"]
  - {paths: ["/etc/backup-dumps/*.service"], exclude: ["${value:repository}"]}
resources:
  - {type: package, names: [ca-certificates, jq, openssh-client]}
  - {type: package, name: restic, recommends: false}
  - {type: file, path: /etc/restic/password, parents: true, mode: "0600", content: "${value:password}"}
  - {type: file, when: {ssh_key: {set: true}}, path: /etc/restic/ssh_key, mode: "0600", content: "${secret:key}\n", secrets: {key: "${value:ssh_key}"}}
  - {type: file, when: {ssh_known_hosts: {set: true}}, path: /etc/restic/known_hosts, content: "${value:ssh_known_hosts}\n"}
  - {type: env, path: /etc/restic/env, mode: "0600", vars: "${value:env}"}
  - {type: file, path: /etc/restic/settings, template: settings.tmpl}
  - {type: file, path: /usr/local/lib/restic-backup/inventory.sh, parents: true, source: inventory.sh}
  - {type: file, path: /usr/local/lib/restic-backup/restore.sh, parents: true, source: restore.sh}
  - {type: file, path: /usr/local/lib/restic-backup/files.sh, parents: true, source: files.sh}
  - {type: file, path: /usr/local/lib/restic-backup/entries.jq, parents: true, source: entries.jq}
  - {type: file, path: /usr/local/lib/restic-backup/owners.sh, parents: true, source: owners.sh}
  - {type: file, path: /usr/local/lib/restic-backup/databases.sh, parents: true, source: databases.sh}
  - {type: file, path: /usr/local/sbin/restic-backup, source: restic-backup, mode: "0755"}
  # A restore starts this service, which waits until the restore has ended. It also runs at boot, in case of a power cut.
  - type: file
    path: /etc/systemd/system/restic-restore-logins.service
    content: |
      [Unit]
      Description=Keep logins working after an interrupted restore
      ConditionPathExists=/var/lib/restic-backup/repair-logins
      StartLimitIntervalSec=0
      [Service]
      ExecStart=/usr/bin/flock /var/lib/restic-backup /bin/bash -c 'test ! -e repair-logins || exec bash repair-logins'
      WorkingDirectory=/var/lib/restic-backup
      [Install]
      WantedBy=multi-user.target
  - {type: systemd_unit, name: restic-restore-logins.service, enabled: true}
  - type: file
    path: /etc/systemd/system/restic-backup.service
    content: |
      [Unit]
      Description=Back up this host with restic
      Wants=network-online.target
      After=network-online.target remote-fs.target
      StartLimitIntervalSec=0
      [Service]
      Type=oneshot
      ExecStart=/usr/local/sbin/restic-backup run
      Nice=10
      # With this signal, restic removes its lock.
      KillSignal=SIGINT
      # A backup that hangs would keep the timer from starting the next one.
      TimeoutStartSec=23h
  - type: command
    id: command:restic-test
    run: [/usr/local/sbin/restic-backup, test]
    run_on: ["file:/etc/restic/**", "env:/etc/restic/env", "file:/usr/local/sbin/restic-backup", "file:/usr/local/lib/restic-backup/*"]
  - type: file
    path: /etc/systemd/system/restic-backup.timer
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
  - {type: systemd_unit, name: restic-backup.timer, state: started, enabled: true}
