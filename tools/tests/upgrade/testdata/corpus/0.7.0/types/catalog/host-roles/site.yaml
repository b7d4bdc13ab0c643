role: site
version: 1
description: The fields fallback and config_dirs.
resources:
  - {type: package, name: not-in-the-archive, fallback: plain}
  - {type: package, name: plain, satisfied_by: [not-in-the-archive]}
  - {type: package, name: with-conf, recommends: true}
  - {type: directory, path: /opt/shop/conf, parents: true}
  - {type: file, path: /opt/shop/compose.yaml, content: "services: {web: {image: web, restart: always, volumes: ['./conf:/conf:ro']}}\n"}
  - {type: compose, path: /opt/shop, config_dirs: [conf]}
