role: site
version: 1
description: Negated conditions, and the functions for texts in templates.
values:
  stage: dev
  names: www.shop.org,blog.example
resources:
  - {type: file, path: /SITE/names, template: names.tmpl, owner: "UID", group: "GID"}
  - {type: file, when: {stage: {not: [prod, test]}}, path: /SITE/debug, content: debug, owner: "UID", group: "GID"}
  - {type: file, when: {stage: {not: dev}}, path: /SITE/released, content: released, owner: "UID", group: "GID"}
