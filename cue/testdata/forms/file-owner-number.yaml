role: t
version: 1
resources:
  - type: file
    path: /etc/x
    content: a
    owner: 1000
