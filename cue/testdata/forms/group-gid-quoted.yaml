role: t
version: 1
resources:
- {type: group, name: app, gid: "600"}
