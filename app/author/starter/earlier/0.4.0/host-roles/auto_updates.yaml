role: auto_updates
version: 1
description: Daily security updates with unattended-upgrades.
values:
  # Where updates may come from: Debian's security archive, and the point releases, which also carry security fixes.
  origins:
    - origin=Debian,codename=${distro_codename}-security
    - origin=Debian,codename=${distro_codename},label=Debian
  # Regular expressions for packages that are never updated.
  exclude: []
  # Whether the host reboots when an update asks for it, as a new kernel does.
  reboot: false
  # The local time of that reboot.
  reboot_at: "04:00"
resources:
  - {type: package, name: unattended-upgrades}
  # apt takes the last value of an option, so this file sorts after those that disable updates in some images.
  - {type: file, path: /etc/apt/apt.conf.d/zz-auto-updates, template: apt.conf.tmpl, validate: apt-config dump}
  - {type: systemd_unit, for_each: [apt-daily, apt-daily-upgrade], name: "${each:value}.timer", state: started, enabled: true}
