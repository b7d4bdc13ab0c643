role: spare
version: 1
description: A pattern covers a mount that stays unmounted.
resources:
  - {type: file, path: /srv/spare/conf, content: x}
  - {type: mount, path: /srv/spare/disk, device: tmpfs, fstype: tmpfs, options: noauto}
  - {type: systemd_unit, name: idle.service, state: started, restart_on: ["file:/srv/spare/**"]}
  - {type: command, id: "command:index", run: "true", run_on: ["file:/srv/spare/**"]}
