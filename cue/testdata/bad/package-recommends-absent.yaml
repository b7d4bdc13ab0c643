role: t
version: 1
resources:
  - {type: package, name: aa, state: absent, recommends: false}
