role: t
version: 1
resources:
  - type: command
    id: command:a
    run: true
    creates: /x
