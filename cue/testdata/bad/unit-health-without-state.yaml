role: t
version: 1
resources:
  - {type: systemd_unit, name: a.service, enabled: true, health: {tcp: 80}}
