role: t
version: 1
resources:
- {type: user, name: app, system: yes}
