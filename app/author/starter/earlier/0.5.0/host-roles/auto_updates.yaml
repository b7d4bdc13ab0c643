role: auto_updates
version: 2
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
constraints:
  origins: {min_length: 1}
  origins.*: {kind: line, pattern: '(o|origin|l|label|a|suite|archive|c|component|site|n|codename)=([^",\\$]|\$\{distro_(id|codename)\})+(,(o|origin|l|label|a|suite|archive|c|component|site|n|codename)=([^",\\$]|\$\{distro_(id|codename)\})+)*', message: 'Write fields of a Release file, as in origin=Debian,label=Debian. The only variables are distro_id and distro_codename, in braces.'}
  exclude.*: {kind: regexp, pattern: '[^"\s]+', message: 'Write a regular expression for the start of a name, such as .*-dev$, without spaces and quotes.'}
  reboot_at: {pattern: '([01]?[0-9]|2[0-3]):[0-5][0-9]|now', message: 'Write a time such as "04:00", or now.'}
resources:
  - {type: package, name: unattended-upgrades}
  # apt takes the last value of an option, so this file sorts after those that disable updates in some images.
  - type: file
    path: /etc/apt/apt.conf.d/zz-auto-updates
    template: apt.conf.tmpl
    # unattended-upgrades installs nothing if Python refuses one of the expressions.
    validate: [python3, -c, "import apt_pkg, re; apt_pkg.init_config(); list(map(re.compile, apt_pkg.config.value_list('Unattended-Upgrade::Package-Blacklist')))"]
  # apt's service succeeds even if the update fails, but it writes this stamp only after a success.
  - type: file
    path: /etc/systemd/system/apt-daily-upgrade.service.d/report-failure.conf
    parents: true
    content: |
      [Service]
      ExecStartPost=/bin/sh -c 'find /var/lib/apt/periodic/upgrade-stamp -mtime -2 | grep -q . || { echo "No update has succeeded for two days. Run unattended-upgrade -v."; exit 1; }'
  - {type: systemd_unit, for_each: [apt-daily, apt-daily-upgrade], name: "${each:value}.timer", state: started, enabled: true}
