role: t
version: 1
resources:
  - {type: user, name: a, create_home: true, system: true}
