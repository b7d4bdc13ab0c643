role: t
version: 1
resources:
  - type: env
    path: /etc/x
    vars: {DEBUG: true}
