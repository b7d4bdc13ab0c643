role: app
version: 1
description: A pattern covers a file and a mount.
resources:
  - {type: file, path: /srv/app/conf, content: x}
  - {type: mount, path: /srv/app/data, device: tmpfs, fstype: tmpfs}
  - {type: systemd_unit, name: app.service, state: started, restart_on: ["file:/srv/app/**"]}
  - {type: systemd_unit, name: reader.service, state: started, reload_on: ["file:/srv/app/*"]}
  - {type: command, id: "command:index", run: "true", run_on: ["file:/srv/app/**"]}
