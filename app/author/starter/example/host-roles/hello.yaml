# yaml-language-server: $schema=../schemas/role-manifest.v1.json
role: hello
version: 1
description: |
  An example. Change absent to present, and gyrum check shows the change that
  an apply would make.
resources:
  - type: file
    path: /etc/gyrum-hello
    content: |
      Hello from the catalog.
    state: absent
