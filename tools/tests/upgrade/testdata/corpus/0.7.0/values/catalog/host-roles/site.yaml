role: site
version: 1
description: Lists with the constraint restricts.
values:
  admins: []
  guests: [192.0.2.0/24]
constraints:
  admins: {restricts: true}
  guests: {restricts: true}
resources:
  - {type: file, path: /SITE/access, template: access.tmpl, owner: "UID", group: "GID"}
