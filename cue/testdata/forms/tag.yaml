role: !!str t
version: 1
resources: []
