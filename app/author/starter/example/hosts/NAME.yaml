# yaml-language-server: $schema=../schemas/host.v1.json
name: NAME
roles: [hello]
