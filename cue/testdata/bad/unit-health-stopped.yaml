role: t
version: 1
resources:
  - {type: systemd_unit, name: a.service, state: stopped, health: {tcp: 80}}
