role: t
version: 1
resources:
  - {type: systemd_unit, name: a.service, state: started, health: {tcp: 25, user: nobody}}
