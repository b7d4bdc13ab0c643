role: site
version: 1
description: A condition tests one of two values with the same last name.
values:
  backup: {enabled: true}
  ssl: {enabled: "on"}
resources:
  - {type: file, path: /SITE/conf, template: conf.tmpl, owner: "UID", group: "GID"}
