# yaml-language-server: $schema=../schemas/role-manifest.v1.json
role: host
version: 1
description: |
  The base role. Every host has it, and it is applied first. Put the resources
  here that all hosts need.
resources:
  - type: directory
    path: /etc
