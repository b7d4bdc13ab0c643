role: site
version: 1
description: A condition tests a text that the host writes without quotes.
values: {a: ""}
resources:
  - {type: file, path: /SITE/conf, template: conf.tmpl, owner: "UID", group: "GID"}
