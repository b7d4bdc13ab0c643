role: site
version: 1
description: Shared values in fields, conditions, loops and templates, and the function toJson.
selections:
  all: {}
resources:
  - {type: file, path: /SITE/settings, template: settings.tmpl, owner: "UID", group: "GID"}
  - when: {"host:values.public": true}
    type: file
    path: /SITE/public
    content: ${host:values.domain}
    owner: "UID"
    group: "GID"
  - for_each: host:values.admins
    type: directory
    path: /SITE/${each:value}
    owner: "UID"
    group: "GID"
  - for_each: selection:all
    type: file
    path: /SITE/${each:value.name}
    content: ${each:value.values.domain}
    owner: "UID"
    group: "GID"
