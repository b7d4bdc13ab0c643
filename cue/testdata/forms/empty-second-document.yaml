role: t
version: 1
resources: []
---
