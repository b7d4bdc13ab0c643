role: t
version: 1
resources:
  - type: Package
    name: curl
