%YAML 1.1
---
role: t
version: 1
resources: []
