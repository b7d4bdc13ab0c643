role: t
version: &v 1
resources: []
