role: t
version: 1
resources:
  - type: package
    name: curl
    version: 1.10
