role: t
version: 1
resources:
  - type: command
    id: command:a
    run: [sleep, 1]
    creates: /x
