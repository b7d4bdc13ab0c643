role: t
version: 1
resources:
  - {type: directory, path: /opt/shop}
  - {type: acl, path: /opt/shop, entries: ["group:adm:r-x"]}
  - {type: compose, path: /opt/shop}
