role: data
version: 1
description: A pattern covers only a mount.
resources:
  - {type: mount, path: /srv/only/data, device: tmpfs, fstype: tmpfs}
  - {type: systemd_unit, name: app.service, state: started, restart_on: ["file:/srv/only/**"]}
