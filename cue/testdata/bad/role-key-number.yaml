role: t
version: 1
1: a
resources: []
