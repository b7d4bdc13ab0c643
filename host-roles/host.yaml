role: host
version: 3
description: |
  The base role: every host carries it, and it is applied first. It keeps gyrum
  itself on the host, with the weekly check, the agent, and the unit that
  applies a plan. gyrum creates its state directory, and no manifest may own it.
resources:
  # To get new versions from your own apt repository, save its key as host-roles/host/files/gyrum.asc, and add:
  # - type: apt_source
  #   path: /etc/apt/sources.list.d/gyrum.sources
  #   uris: [https://packages.example.org/gyrum]
  #   suites: [./]
  #   key: gyrum.asc
  - type: package
    name: gyrum

  - type: systemd_unit
    name: gyrum-check.timer
    state: started
    enabled: true
    unit_file: /usr/lib/systemd/system/gyrum-check.timer

  # It reports what differs, and applies only the roles that catalog.yaml lists under enforce.
  - type: systemd_unit
    name: gyrum-agent.service
    state: started
    enabled: true
    unit_file: /usr/lib/systemd/system/gyrum-agent.service

  # Started for one plan at a time: systemctl start gyrum-apply@HASH.service
  - type: file
    path: /usr/lib/systemd/system/gyrum-apply@.service
    mode: "0644"
