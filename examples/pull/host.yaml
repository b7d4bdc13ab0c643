# The base role of hosts that pull their catalog from git. docs/fleet-with-git.md shows how to use it.
# Put the URL of your apt repository into uris, and its key into host-roles/host/files/gyrum.asc.
role: host
version: 1
description: gyrum and a timer that pulls and applies the catalog.
resources:
  - type: apt_source
    path: /etc/apt/sources.list.d/gyrum.sources
    uris: ['http://packages.example.org/gyrum']
    suites: [./]
    key: gyrum.asc
  - type: package
    name: gyrum
  - type: package
    name: git
  - type: systemd_unit
    name: gyrum-check.timer
    state: started
    enabled: true
  - type: file
    path: /etc/systemd/system/follow-catalog.service
    content: |
      [Unit]
      Description=Fetch the newest catalog and apply it
      # gyrum-report.service exports the result.
      OnSuccess=gyrum-report.service
      OnFailure=gyrum-report.service
      [Service]
      Type=oneshot
      EnvironmentFile=/etc/default/gyrum
      # gyrum status shows a problem, so this unit need not fail for it.
      Environment=GYRUM_PASS_PROBLEMS=1
      ExecStart=/usr/bin/git -C /etc/gyrum/catalog fetch --quiet --no-recurse-submodules
      ExecStart=/usr/bin/git -C /etc/gyrum/catalog reset --quiet --keep --no-recurse-submodules @{upstream}
      ExecStart=/usr/bin/git -C /etc/gyrum/catalog submodule --quiet update --init --recursive
      ExecStart=/usr/bin/gyrum apply --auto-confirm
      KillMode=process
      TimeoutStopSec=30min
  - type: file
    path: /etc/systemd/system/follow-catalog.timer
    content: |
      [Timer]
      OnCalendar=hourly
      RandomizedDelaySec=1h
      Persistent=yes
      [Install]
      WantedBy=timers.target
  - type: systemd_unit
    name: follow-catalog.timer
    state: started
    enabled: true
